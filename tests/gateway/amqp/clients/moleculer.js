// SPDX-License-Identifier: Apache-2.0
// A Moleculer service at the first port, and its caller at the second.
const { ServiceBroker } = require('moleculer');

const [server, caller] = process.argv.slice(2).map(
  (port) => new ServiceBroker({ nodeID: `at-${port}`, transporter: `amqp://127.0.0.1:${port}`, logger: false }));
server.createService({ name: 'math', actions: { sum: ({ params }) => params.a + params.b } });
(async () => {
  await Promise.all([server.start(), caller.start()]);
  await caller.waitForServices('math');
  console.log(String(await caller.call('math.sum', { a: 2, b: 4 })));
  process.exit(0);
})();
