// node search.js SITE QUERY...: runs queries through the search worker of a built site, as a browser would.
// Prints a JSON object that lists, for each query, the best location on each page that it finds, best page first.
"use strict";
const fs = require("fs");
const path = require("path");
const vm = require("vm");

// The message types of the worker, which are the same in mkdocs-material 8 and 9.
const SETUP = 0;
const QUERY = 2;

const [site, ...queries] = process.argv.slice(2);
const read = (file) => fs.readFileSync(path.join(site, file), "utf8");

// Returns a function that sends a message to the worker, and resolves to its reply.
function startWorker(file) {
  let listener, resolveReply;
  const scope = {
    console,
    addEventListener: (_type, added) => (listener = added),
    postMessage: (reply) => resolveReply(reply.data),
  };
  scope.self = scope;
  vm.runInNewContext(read(file), scope);
  return (type, data) =>
    new Promise((resolve) => {
      resolveReply = resolve;
      listener({ data: { type, data } });
    });
}

async function main() {
  const theme = JSON.parse(read("index.html").match(/<script id="__config"[^>]*>(.*?)<\/script>/s)[1]);
  const send = startWorker(theme.search);
  // Version 8 takes lunr's pipeline from the page, and version 9 from the index.
  const pipeline = (theme.translations["search.config.pipeline"] ?? "").split(/\s*,\s*/);
  await send(SETUP, { ...JSON.parse(read("search/search_index.json")), options: { pipeline } });
  const results = {};
  for (const query of queries) results[query] = (await send(QUERY, query)).items.map((page) => page[0].location);
  console.log(JSON.stringify(results));
}

main();
