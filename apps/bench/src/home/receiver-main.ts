/** `receiver-main.ts ADDRESS PORT`: a webhook. It prints each request's time and body as a line of JSON. */
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

const [address, port] = process.argv.slice(2);

createServer((request, response) => {
  void text(request).then((body) => {
    process.stdout.write(`${JSON.stringify({ atMs: Date.now(), body })}\n`);
    response.end("ok");
  });
}).listen(Number(port), address);
