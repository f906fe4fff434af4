/** Asks for each host again and again, and prints each status. Arguments: the address to ask, the one to ask from, `USER:PASSWORD` or nothing, and the hosts. */
import { get } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

const [address, localAddress, auth, ...hosts] = process.argv.slice(2);
const pauseMs = 50;
const endMs = performance.now() + 900_000;

function ask(host: string): Promise<number | string> {
  const options = { host: address, localAddress, auth, headers: { host }, agent: false, rejectUnauthorized: false };
  return new Promise((resolve) => {
    get({ ...options, signal: AbortSignal.timeout(1_000) }, (response) =>
      resolve(response.resume().statusCode ?? 0),
    ).on("error", () => resolve("none"));
  });
}

while (performance.now() < endMs) {
  for (const host of hosts) process.stdout.write(`${await ask(host)}\n`);
  await sleep(pauseMs);
}
