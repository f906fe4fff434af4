import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { writeFile } from "node:fs/promises";
import { parseArgs } from "node:util";
import { openContent } from "@revoada/content-p2p";
import { parseContentHash, parseNodeId } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { tlsTransport } from "@revoada/transport-tls";

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { listen: { type: "string", default: "127.0.0.1:0" }, store: { type: "string" } },
  });
  const [verb, file, ...tickets] = positionals;
  if (file === undefined || verb !== (tickets.length === 0 ? "share" : "get"))
    throw new Error("usage: share FILE [--listen HOST:PORT] | get FILE TICKET...");

  await using transport = tlsTransport({
    privateKey: randomBytes(32),
    listen: verb === "share" ? [values.listen] : [],
    // Any peer may connect, but it needs the hash to ask for the file.
    admission: () => true,
    clock: systemClock(),
    random: systemRandom(),
  });
  await transport.start();
  await using content = await openContent({ directory: values.store ?? `${file}.blobs`, transport });

  if (verb === "share") {
    const hash = await content.put(createReadStream(file));
    console.log([hash, transport.localId, ...transport.listening()].join("@"));
    await once(process, "SIGINT");
    return;
  }

  const hash = parseContentHash(tickets[0]?.split("@")[0], "ticket");
  const from = tickets.map((ticket) => {
    const [, id, ...addresses] = ticket.split("@");
    const peer = parseNodeId(id, "ticket");
    transport.setAddresses(peer, addresses);
    return peer;
  });
  const { size } = await content.fetch(hash, { from });
  await writeFile(file, content.read(hash));
  console.log(`${size} bytes verified and saved to ${file}`);
}

await main().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
