#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs three nodes with the settings of the Compose file and of the Kubernetes manifests, without containers.

Host names and ports become loopback addresses, and paths move into the test's folder.
"""
import pathlib
import re
import urllib.error
import urllib.parse
import urllib.request

import yaml

from harness import BOATO, SOURCE, LabTest, Process, main, until

PACKAGE = pathlib.Path(SOURCE, "tools/package")


def status_of(url):
    try:
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5).status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


class Manifests(LabTest):
    def start(self, name, settings):
        def local(found):
            return self.addresses[found[1]]
        env = {key: re.sub(r"([\w-]+)[\w.]*:7470", local, value) for key, value in settings.items()}
        env["BOATO_NETWORK_KEY_FILE"] = self.lab.path("network.key")
        env["BOATO_NODE_DATA_DIR"] = self.lab.path(name)
        env["BOATO_HTTP_METRICS_LISTEN"] = self.probes[name]
        return Process(self.lab, name, [BOATO, "node", "--listen", self.addresses[name]], env=env)

    def probe(self, name, path):
        return status_of(f"http://{self.probes[name]}{path}")

    def exercise(self, settings, grace_seconds, is_ready, is_alive):
        self.addresses, self.probes = ({name: f"127.0.0.1:{self.lab.port()}" for name in settings} for _ in range(2))
        self.lab.run("key", "new", "network.key").ok()
        first, *others = settings
        self.assertGreater(grace_seconds, int(settings[first]["BOATO_NODE_DRAIN"].removesuffix("s")))
        nodes = {first: self.start(first, settings[first])}
        until(lambda: is_alive(first), "a lone node is alive")
        self.assertFalse(is_ready(first))
        nodes.update({name: self.start(name, settings[name]) for name in others})
        until(lambda: all(map(is_ready, nodes)), "all nodes are ready")
        self.lab.run("topic", "create", "orders", "--durability", "disk", "--order", "total").ok()
        for name in nodes:
            nodes[name].stop()
            self.assertEqual(nodes[name].wait(), 0)
            self.lab.run("pub", "orders", name).ok()
            nodes[name] = self.start(name, settings[name])
            until(lambda: is_ready(name), f"{name} is ready again")
        self.assertEqual(self.lab.run("sub", "orders", "--from", "beginning", "-C", "3").ok().text.split(), [*nodes])
        for name in others:
            nodes[name].kill()
        until(lambda: not is_ready(first), "the survivor is not ready")
        self.assertTrue(is_alive(first))

    def test_compose(self):
        services = yaml.safe_load((PACKAGE / "compose.yaml").read_text())["services"]
        check = urllib.parse.urlparse(services["a"]["healthcheck"]["test"][-1]).path
        self.exercise({name: service["environment"] for name, service in services.items()},
                      int(services["a"]["stop_grace_period"].removesuffix("s")),
                      lambda name: self.probe(name, check) == 200,
                      lambda name: self.probe(name, "/healthz") == 200)

    def test_no_key_enters_the_build_context(self) -> None:
        text = (PACKAGE / "compose.yaml").read_text()
        compose = yaml.safe_load(text)
        self.assertRegex(compose["secrets"]["network_key"]["file"], r"^\$\{BOATO_KEY:\?")
        self.assertIn("export BOATO_KEY=~/", text)
        self.assertIn("**/*.key", pathlib.Path(SOURCE, ".dockerignore").read_text().splitlines())
        built = [service["image"] for service in compose["services"].values() if "build" in service]
        self.assertEqual(len(built), len(set(built)))

    def test_kubernetes(self):
        *_, stateful_set = yaml.safe_load_all((PACKAGE / "kubernetes.yaml").read_text())
        pod = stateful_set["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        secret = dict(re.findall(r"--from-literal=(\S+)=(\S+)", (PACKAGE / "kubernetes.yaml").read_text()))

        def settings_of(name):
            fields, env = {"metadata.name": name, "metadata.namespace": "default"}, {}
            for entry in container["env"]:
                source = entry.get("valueFrom", {})
                value = entry.get("value") or (secret[source["secretKeyRef"]["key"]] if "secretKeyRef" in source
                                               else fields[source["fieldRef"]["fieldPath"]])
                env[entry["name"]] = re.sub(r"\$\((\w+)\)", lambda found: env[found[1]], value)
            return env

        def passes(probe):
            return lambda name: self.probe(name, container[probe]["httpGet"]["path"]) == 200
        names = [f"boato-{number}" for number in range(stateful_set["spec"]["replicas"])]
        self.assertEqual(settings_of(names[0])["BOATO_NETWORK_NAME"], "NAME")
        self.exercise({name: settings_of(name) for name in names}, pod["terminationGracePeriodSeconds"],
                      passes("readinessProbe"), passes("livenessProbe"))


if __name__ == "__main__":
    main()
