// SPDX-License-Identifier: Apache-2.0
// A NestJS microservice at the first port, and its client at the second.
require('reflect-metadata');
const { Controller, Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { ClientProxyFactory, MessagePattern, Transport } = require('@nestjs/microservices');
const { firstValueFrom } = require('rxjs');

class Sums {
  sum(numbers) { return numbers.reduce((a, b) => a + b); }
}
class App {}
MessagePattern('sum')(Sums.prototype, 'sum', Object.getOwnPropertyDescriptor(Sums.prototype, 'sum'));
Controller()(Sums);
Module({ controllers: [Sums] })(App);

const at = (port) => ({ transport: Transport.RMQ, options: { urls: [`amqp://127.0.0.1:${port}`], queue: 'nest' } });
(async () => {
  await (await NestFactory.createMicroservice(App, { ...at(process.argv[2]), logger: ['error'] })).listen();
  console.log(String(await firstValueFrom(ClientProxyFactory.create(at(process.argv[3])).send('sum', [1, 2, 3]))));
  process.exit(0);
})();
