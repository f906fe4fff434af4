/**
 * Answers on TCP and UDP ports 80 to 82. For each line of input it tries some targets, such as `UDP 10.0.0.1 80 text`, and prints those that
 * answered, with the datagrams that it has received since the line before. Must run in a network namespace of its own.
 */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";

const heard: string[] = [];
for (const port of [80, 81, 82]) {
  await once(createServer((socket) => socket.on("error", () => undefined).end()).listen(port), "listening");
  const echo = createSocket("udp6", (text, from) => {
    heard.push(String(text));
    echo.send(text, from.port, from.address, () => undefined);
  });
  await once(echo.bind(port), "listening");
}

async function reach(target: string, waitMs: number): Promise<string> {
  const [protocol, host = "", port] = target.split(" ");
  const signal = AbortSignal.timeout(waitMs);
  if (protocol === "TCP") {
    const socket = connect(Number(port), host);
    await once(socket, "connect", { signal }).finally(() => socket.destroy());
  } else {
    await using socket = createSocket(host.includes(":") ? "udp6" : "udp4");
    socket.send(target, Number(port), host);
    await once(socket, "message", { signal });
  }
  return target;
}

for await (const line of createInterface({ input: process.stdin })) {
  const { targets, waitMs } = JSON.parse(line) as { targets: string[]; waitMs: number };
  const reached = await Promise.all(targets.map((target) => reach(target, waitMs).catch(() => [])));
  process.stdout.write(`${JSON.stringify({ reached: reached.flat(), heard: heard.splice(0) })}\n`);
}
process.exit();
