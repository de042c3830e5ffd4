// The client of ../test_under_load.py for amqplib.
'use strict';
const { writeSync } = require('fs');
const amqplib = require('amqplib');

const [port, name] = process.argv.slice(2);
const print = (line) => writeSync(1, `${line}\n`);

async function main() {
  const connection = await amqplib.connect(`amqp://127.0.0.1:${port}`, { noDelay: true });
  connection.on('close', () => process.exit(1));
  const consumer = await connection.createChannel();
  await consumer.prefetch(50);
  await consumer.consume('q', (message) => {
    print(`delivered ${process.hrtime.bigint()} ${message.fields.redelivered ? 'again' : 'first'} ${message.content}`);
    consumer.ack(message);
  });
  const publisher = await connection.createConfirmChannel();
  let number = 0;
  setInterval(() => {
    for (const end = number + 5; number < end; ++number) {
      const key = `k${Math.floor(number / 3) % 50}`;
      const body = `${name} ${number} ${key}`;
      const options = { persistent: true, headers: { 'x-partition-key': key } };
      publisher.sendToQueue('q', Buffer.from(body), options, (error) => error || print(`confirmed ${body}`));
    }
  }, 20);
}

main();
