// A work queue that loses no task when a node or a worker fails.
//
//   npm install
//   node work-queue.js work            # processes tasks until Ctrl-C; start as many workers as you like
//   seq 100 | node work-queue.js send  # sends each line as a task
//
// AMQP_URLS is a comma-separated list of node URLs. It defaults to the cluster that `tools/run --nodes 3` starts.

const readline = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const amqp = require("amqplib");

const URLS = (process.env.AMQP_URLS ?? "amqp://localhost:5672,amqp://localhost:5673,amqp://localhost:5674").split(",");
const QUEUE = "tasks";

/** Calls action(channel) on each node in turn, until it completes without an error. */
async function withFailover(action) {
  for (let node = 0; ; node = (node + 1) % URLS.length) {
    const url = new URL(URLS[node]);
    url.searchParams.set("heartbeat", "10"); // seconds; detects a node that fails without closing the connection
    const report = (error) => console.error(`${url.host}: ${error.message || error.code}`);
    let connection;
    try {
      connection = await amqp.connect(url.href, { timeout: 5000 });
      connection.on("error", report); // an error event without a listener would crash the process
      const channel = await connection.createConfirmChannel();
      channel.on("error", report);
      await channel.assertQueue(QUEUE, { durable: true, arguments: { "x-queue-type": "quorum" } });
      return await action(channel);
    } catch (error) {
      report(error);
    } finally {
      connection?.close().catch(() => {}); // fails if the connection is already lost
    }
    await sleep(1000);
  }
}

async function send() {
  const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  let task = await lines.next();
  await withFailover(async (channel) => {
    let isReturned = false;
    channel.on("return", () => (isReturned = true));
    while (!task.done) {
      channel.sendToQueue(QUEUE, Buffer.from(task.value), { persistent: true, mandatory: true });
      // A return arrives before its confirm. After an error, the task is resent on the next connection.
      await channel.waitForConfirms();
      if (isReturned) throw new Error("the queue did not accept the task");
      console.log("sent", task.value);
      task = await lines.next();
    }
  });
}

/** Your work goes here. A task can be delivered twice after a failure, so the work must be idempotent. */
async function perform(task) {
  await sleep(20);
  console.log("done", task);
}

async function consume(channel) {
  async function onMessage(message) {
    if (message === null) throw new Error("the broker canceled the consumer");
    await perform(message.content.toString());
    channel.ack(message); // ack only after the work is done
  }

  await channel.prefetch(10); // up to ten tasks run at the same time
  await new Promise((_resolve, reject) => {
    channel.on("close", () => reject(new Error("the channel was closed")));
    channel.consume(QUEUE, (message) => onMessage(message).catch(reject)).catch(reject);
  });
}

if (process.argv[2] === "send") {
  send();
} else if (process.argv[2] === "work") {
  withFailover(consume);
} else {
  console.error("usage: node work-queue.js send|work");
  process.exitCode = 1;
}
