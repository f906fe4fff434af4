/** Asks each URL of its arguments every 20 ms over a new connection, and prints a `Visit` for each request. */
import { get } from "node:http";
import { nowMs, requestTimeoutMs, type Visit } from "./record.ts";

async function visit(url: URL): Promise<void> {
  const startMs = nowMs();
  const outcome = await new Promise<Visit["outcome"]>((resolve) => {
    get(url, { agent: false, signal: AbortSignal.timeout(requestTimeoutMs) }, (response) =>
      resolve(response.resume().statusCode === 200 ? "answered" : "failed"),
    ).on("error", ({ code }: NodeJS.ErrnoException) => resolve(code === "ECONNREFUSED" ? "refused" : "failed"));
  });
  const result: Visit = { address: url.hostname, startMs, endMs: nowMs(), outcome };
  process.stdout.write(`${JSON.stringify(result)}\n`);
}

for (const url of process.argv.slice(2)) setInterval(() => void visit(new URL(url)), 20);
