/** Writes streams that `btrfs send` would not, in version 1 of its format. */
const commands = {
  subvolume: 1,
  mkfile: 3,
  mknod: 5,
  symlink: 8,
  rename: 9,
  removeXattr: 14,
  write: 15,
  clone: 16,
  end: 21,
};
const attributes = {
  uuid: 1,
  transid: 2,
  size: 4,
  mode: 5,
  device: 8,
  inode: 3,
  xattrName: 13,
  path: 15,
  to: 16,
  link: 17,
  offset: 18,
  data: 19,
  cloneUuid: 20,
  cloneTransid: 21,
  clonePath: 22,
  cloneOffset: 23,
  cloneLength: 24,
};

export const streamUuid = Buffer.alloc(16, 7);

function crc32c(bytes: Buffer): number {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return crc >>> 0;
}

function integer(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes.subarray(0, length);
}

export function command(
  name: keyof typeof commands,
  fields: Partial<Record<keyof typeof attributes, string | number | Buffer>> = {},
): Buffer {
  const parts = Object.entries(fields).flatMap(([key, value]) => {
    const bytes = typeof value === "number" ? integer(value, 8) : Buffer.from(value);
    return [integer(attributes[key as keyof typeof attributes], 2), integer(bytes.length, 2), bytes];
  });
  const body = Buffer.concat(parts);
  const whole = Buffer.concat([integer(body.length, 4), integer(commands[name], 2), integer(0, 4), body]);
  whole.writeUInt32LE(crc32c(whole), 6);
  return whole;
}

export async function* streamOf(snapshot: string, ...steps: readonly Buffer[]): AsyncGenerator<Uint8Array> {
  const first = command("subvolume", { path: snapshot, uuid: streamUuid, transid: 1 });
  yield Buffer.concat([Buffer.from("btrfs-stream\0"), integer(1, 4), first, ...steps, command("end")]);
}
