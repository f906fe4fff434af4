import { constants, open } from "node:fs/promises";

const mark = "# host-gateway";
/** Containers can write to the file. */
const maxBytes = 1_048_576;

/** Gives `names` the node's address in a pod's hosts file. It is changed in place, because it is a mount. */
export async function addHostGateway(path: string, address: string, names: readonly string[]): Promise<void> {
  await using file = await open(path, constants.O_RDWR);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(maxBytes), 0, maxBytes, 0);
  // An earlier start may have written a former address.
  const lines = buffer.toString("latin1", 0, bytesRead).trimEnd().split("\n");
  const text = `${[...lines.filter((line) => !line.endsWith(mark)), `${address}\t${names.join(" ")} ${mark}`].join("\n")}\n`;
  await file.write(text, 0, "latin1");
  await file.truncate(text.length);
}
