import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { withoutInheritedAcls } from "../src/btrfs/inherited-acls.ts";
import { compare, damageOf } from "../src/node/comparison.ts";
import { command, streamOf } from "./send-stream.ts";

test("a stream removes the ACL of a new file, wherever it is cut into chunks", async () => {
  const create = command("mkfile", { path: "o257", inode: 257 });
  const write = command("write", { path: "o257", offset: 0, data: create });
  const removal = command("removeXattr", { path: "o257", xattrName: "system.posix_acl_access" });
  const given = await buffer(streamOf("1", create, write));
  const expected = await buffer(streamOf("1", create, removal, write));
  for (let size = 1; size <= given.length; size += 1) {
    const chunks = Array.from({ length: Math.ceil(given.length / size) }, (_, at) =>
      given.subarray(at * size, (at + 1) * size),
    );
    expect((await buffer(withoutInheritedAcls(chunks))).equals(expected)).toBe(true);
  }
  const cut = given.subarray(0, given.indexOf(create) + 12);
  expect(await buffer(withoutInheritedAcls([cut]))).toEqual(cut);
});

test("a primary that cannot read attributes causes no difference", async () => {
  const entry = { path: "file", digest: "same" };
  const findings = await compare(ReadableStream.from([{ ...entry, attributes: 7 }]), ReadableStream.from([entry]));
  expect(damageOf(findings)).toBeUndefined();
  expect(findings.hasAttributes).toBe(false);
});
