/** A home router with a slow line, for one UDP server: `slow-nat.ts ADDRESS PORT SERVER DELAY_MS`. The delay is that of each direction. */
import { createSocket, type Socket } from "node:dgram";

const [address, port, server, delayMs] = process.argv.slice(2);
const inside = createSocket("udp4").bind(Number(port), address);
const outside = new Map<string, Socket>();

function later(send: () => void): void {
  setTimeout(send, Number(delayMs));
}

inside.on("message", (packet, client) => {
  const key = `${client.address}:${client.port}`;
  const socket =
    outside.get(key) ??
    createSocket("udp4").on("message", (answer) => later(() => inside.send(answer, client.port, client.address)));
  outside.set(key, socket);
  later(() => socket.send(packet, Number(port), server));
});
