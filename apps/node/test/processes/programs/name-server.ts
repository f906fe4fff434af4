/** `name-server.ts HOST PORT ADDRESS`: answers every query with one A record. */
import { createSocket } from "node:dgram";

const [host = "", port, address = ""] = process.argv.slice(2);
const headerBytes = 12;
/** A pointer to the question's name, type A, class IN, 60 s, and 4 bytes of data (RFC 1035, 4.1.3). */
const record = Buffer.from([0xc0, headerBytes, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...address.split(".").map(Number)]);
/** A response without an error, with one question and one answer. */
const header = Buffer.from([0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]);

const socket = createSocket("udp4", (query, client) => {
  const question = query.subarray(headerBytes, query.indexOf(0, headerBytes) + 5);
  socket.send(Buffer.concat([query.subarray(0, 2), header, question, record]), client.port, client.address);
});
socket.bind(Number(port), host);
