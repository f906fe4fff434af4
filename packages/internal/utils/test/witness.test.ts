import { createSocket } from "node:dgram";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { askWitness, Witness } from "../src/runtime/witness.ts";

async function freeAddress(): Promise<string> {
  await using socket = createSocket("udp4");
  await once(socket.bind(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${socket.address().port}`;
}

async function answering(address: string): Promise<Witness> {
  const witness = new Witness((error) => expect.unreachable(error.message));
  onTestFinished(() => witness.answerFor(undefined));
  witness.answerFor({ id: "one", addresses: [address] });
  await expect.poll(() => askWitness({ id: "one", addresses: [address] }, 1_000)).toBe("running");
  return witness;
}

test("a machine refuses once its witness has stopped answering", async () => {
  const address = await freeAddress();
  (await answering(address)).answerFor(undefined);
  expect(await askWitness({ id: "one", addresses: [address] }, 30_000)).toBe("refused");
});

test("a witness does not answer for another node", async () => {
  const address = await freeAddress();
  await answering(address);
  expect(await askWitness({ id: "two", addresses: [address] }, 50)).toBe("silent");
});

test("one answer counts although another address refuses or is malformed", async () => {
  const address = await freeAddress();
  await answering(address);
  const addresses = [await freeAddress(), "127.0.0.1:0", address];
  expect(await askWitness({ id: "one", addresses }, 30_000)).toBe("running");
});

test("of two witnesses at one address, the remaining one answers", async () => {
  const address = await freeAddress();
  await answering(address);
  (await answering(address)).answerFor(undefined);
  expect(await askWitness({ id: "one", addresses: [address] }, 30_000)).toBe("running");
});

test("a service that echoes the question is no witness", async () => {
  await using echo = createSocket("udp4", (message, from) => echo.send(message, from.port, from.address));
  await once(echo.bind(0, "127.0.0.1"), "listening");
  expect(await askWitness({ id: "one", addresses: [`127.0.0.1:${echo.address().port}`] }, 50)).toBe("silent");
});
