# SPDX-License-Identifier: Apache-2.0
"""Headless Chromium, for the tests of the console. It can reach only 127.0.0.1."""
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from harness import until

FLAGS = ("headless", "no-sandbox", "disable-gpu", "disable-quic", "disable-background-networking", "no-proxy-server",
         "disable-dev-shm-usage", "window-size=1300,900", "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")


class Browser:
    def __init__(self, lab):
        options = webdriver.ChromeOptions()
        for flag in FLAGS:
            options.add_argument(f"--{flag}")
        options.set_capability("goog:loggingPrefs", {"browser": "WARNING"})
        self.driver = webdriver.Chrome(service=Service("/usr/bin/chromedriver", lab.port()), options=options)
        lab.resources.callback(self.driver.quit)

    def open(self, node, view="", login="", address=None):
        """Loads the page anew, so that it knows nothing from before. `address` is that of a proxy."""
        self.driver.get("about:blank")
        self.driver.get(f"http://{login and login + '@'}{address or node.http_address()}/#/{view}")

    def save(self, path):
        """Takes a picture of the whole page."""
        self.driver.set_window_size(1300, 900)
        self.driver.execute_script("""const graph = document.querySelector("#graph");
                                      if (graph) graph.style.height = `${graph.clientHeight}px`;""")
        self.driver.set_window_size(1300, self.driver.execute_script("return document.body.scrollHeight") + 150)
        self.driver.save_screenshot(path)
        self.driver.set_window_size(1300, 900)

    def find_all(self, selector):
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def find(self, selector):
        return until(lambda: self.find_all(selector), f"the page has {selector}")[0]

    def press(self, text):
        """Clicks the link or the button with this text."""
        path = f"//*[self::a or self::button][normalize-space()='{text}' and not(@hidden)]"
        until(lambda: self.driver.find_elements(By.XPATH, path), f"the page offers {text}")[0].click()

    def type(self, selector, text):
        field = self.find(selector)
        field.clear()
        field.send_keys(text)

    def texts(self, selector):
        return self.driver.execute_script(
            "return [...document.querySelectorAll(arguments[0])].map(e => e.textContent)", selector)

    def shows(self, selector, *words):
        """Waits for an element that contains all the words."""
        try:
            until(lambda: any(all(word in text for word in words) for text in self.texts(selector)),
                  f"{selector} shows {words}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.find('body').text}\n{self.errors()}") from None

    def errors(self):
        """The errors of scripts, and violations of the content security policy."""
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["source"] != "network"]
