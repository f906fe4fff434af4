import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { copyFailure } from "../src/deploy/commands/cp/destination-rules.ts";
import { checkedArchive } from "../src/deploy/data/extended-attributes.ts";

const gnuTar = { packing: "", unpacking: "" };

function entry(type: string, body: string): Buffer {
  const header = Buffer.alloc(512);
  header.write("file");
  header.write(body.length.toString(8), 124);
  header.write(type, 156);
  header.write(header.reduce((sum, byte) => sum + byte, 8 * 32).toString(8), 148);
  return Buffer.concat([header, Buffer.from(body.padEnd(512, "\0"))]);
}

/** A file with pax records of 10 to 99 bytes. */
function archiveWith(...records: readonly string[]): Buffer {
  const pax = records.map((record) => `${record.length + 4} ${record}\n`).join("");
  return Buffer.concat([entry("x", pax), entry("0", "rows"), Buffer.alloc(1024)]);
}

const check = (bytes: Buffer, tar?: typeof gnuTar) =>
  buffer(checkedArchive(ReadableStream.from([bytes]), tar, copyFailure));

test("an archive with attributes passes only to GNU tar", async () => {
  const archive = archiveWith("SCHILY.xattr.user.note=a\nb");
  expect(await check(gzipSync(archive), gnuTar)).toEqual(archive);
  await expect(check(archive)).rejects.toThrow(
    "file: its extended attributes, ACLs or file capabilities would be lost",
  );
  const labelled = archiveWith("SCHILY.xattr.security.selinux=a");
  expect(await check(labelled)).toEqual(labelled);
});

test("an ACL that is only text, and a compression that hides the entries, are refused", async () => {
  const text = "SCHILY.acl.access=user:anna:r--\nmask::r--";
  await expect(check(archiveWith(text), gnuTar)).rejects.toThrow("has an ACL as text");
  await expect(check(archiveWith(text, "SCHILY.xattr.system.posix_acl_access=a"), gnuTar)).resolves.toBeDefined();
  await expect(check(Buffer.from("BZh91AY&SY"), gnuTar)).rejects.toThrow("decompress the archive first");
});
