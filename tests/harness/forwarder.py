# SPDX-License-Identifier: Apache-2.0
"""A TCP proxy as a process on a machine of a test network. Its sockets have the kernel's usual large buffers."""
import asyncio
import sys

FORWARDER_PORT = 9000


def start_forwarder(machine, listen_ip, target):
    """Forwards connections to the address `target`, and returns the address to dial."""
    process = machine.lab.start("forwarder", "-P", __file__, listen_ip, *target.split(":"), program=sys.executable,
                                enter=machine.enter)
    process.need(process.lines, "the forwarder")
    return f"{listen_ip}:{FORWARDER_PORT}"


async def pipe(reader, writer):
    try:
        while data := await reader.read(16384):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def serve(listen_ip, target_ip, target_port):
    async def forward(near_in, near_out):
        far_in, far_out = await asyncio.open_connection(target_ip, int(target_port))
        await asyncio.gather(pipe(near_in, far_out), pipe(far_in, near_out), return_exceptions=True)

    server = await asyncio.start_server(forward, listen_ip, FORWARDER_PORT)
    print("ready", flush=True)
    await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(*sys.argv[1:]))
