import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readListeners, readWildcardPorts } from "../src/host-listeners.ts";

async function listen(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test.skipIf(process.platform !== "linux")("finds each of more listeners than one read returns", async () => {
  const ports = await Promise.all(Array.from({ length: 20 }, listen));
  const found = (await readListeners()).loopback.filter(({ protocol }) => protocol === "tcp").map(({ port }) => port);
  expect(found).toEqual(expect.arrayContaining(ports));
});

test.skipIf(process.platform !== "linux")("a wanted port on loopback does not answer at any address", async () => {
  expect(await readWildcardPorts([await listen()])).toEqual([]);
});
