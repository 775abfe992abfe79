// SPDX-License-Identifier: Apache-2.0
// Sends 3,000 messages of AMQP 1.0 at the first port, and receives them at the second.
const rhea = require('rhea');

const count = 3000;
const connect = (port) => rhea.connect({ host: '127.0.0.1', port, username: 'guest', password: 'guest' });
let sent = 0, accepted = 0, received = 0;
const finish = () => {
  if (accepted < count || received < count) return;
  console.log(`${accepted} accepted, ${received} received in order`);
  process.exit(0);
};
const sender = connect(process.argv[2]).open_sender('rhea');
sender.on('sendable', () => {
  while (sender.sendable() && sent < count) sender.send({ message_id: sent, body: { sequence: sent++ } });
});
sender.on('accepted', () => { ++accepted; finish(); });
connect(process.argv[3]).open_receiver('rhea').on('message', ({ message }) => {
  if (message.message_id !== received || message.body.sequence !== received++) process.exit(1);
  finish();
});
