import { expect, test } from "vitest";
import { unpack } from "../src/archive/unpack.ts";

/** Written by Python's zipfile and tarfile. Each holds one executable of 100 bytes. */
const archives = {
  zip: "UEsDBBQAAAAAAAAAIQAAAAAAAAAAAAAAAAAEAAAAYmluL1BLAwQUAAAACAAAACEAB96+cgoAAABkAAAABwAAAGJpbi9ydW5LTc7I50qlLQEAUEsBAhQDFAAAAAAAAAAhAAAAAAAAAAAAAAAAAAQAAAAAAAAAAAAAAIABAAAAAGJpbi9QSwECFAMUAAAACAAAACEAB96+cgoAAABkAAAABwAAAAAAAAAAAAAA7YEiAAAAYmluL3J1blBLBQYAAAAAAgACAGcAAABRAAAAAAA=",
  gnu: "H4sIANfALWsC/+3TTQqDMBBA4Vl7ipzApDZhth4glyitaClE8Of+CkIXgsvowvcNJGG24ZW2tHXsUxu/6Sd5uM3R7R7q/+9trxpUTJQTzOP0GoyRm/rYa2aYk+Ae/7827TWE4/79rv/KV+4pxtF/ds2764vMB5UBAAAAAAAAAAAAAADkswAJwZVIACgAAA==",
  pax: "H4sIANfALWsC/+3TvQrCMBRA4Tv3KfIEzT9OgqOjrxBsoFOV2EIf36IgOHRMO/R8gdyQJUM4rW715Zbma05dLlKF+Vqbxpn4O3/urXHWiZplA9NrTGV5Xo7Jeq+eaezPnd5nlWloBHvZ4ouXpsMpxtX+bQj//bvgghdl6L+6fO8fTeWNygAAAAAAAAAAAAAAAOp5A5KQ8J4AKAAA",
  ustar:
    "H4sIANfALWsC/+3QMQrCUAwA0MyewhsY5bf/PGILTgrV3r/WwUFwa6XDe4EkZEgg3aFbNYbxFplZatPMdfZd81jKp3/PT7XNGvuMPxgfz/PwOr/03h8PiY3pL9f7buUUAAAAAAAAAAAALG4CvycOCgAoAAA=",
  parent:
    "H4sIANfALWsC/+3NMQ6CUBAE0K05hSfAJfkfzmOIiZUmKPdHQmJBLTa+V8xstpm2PU/zPQ6VmWWode3VvrMr5XNv/37oapwyfmB+vi7TezL+03W8PZqDIwAAAAAAAAAAAPi6Baxyq8EAKAAA",
};
const archive = (name: keyof typeof archives) => Buffer.from(archives[name], "base64");
const executable = { mode: 0o755, bytes: Buffer.from("echo\n".repeat(20)) };

test("a zip archive keeps modes and drops directories", async () => {
  expect(await unpack("zip", archive("zip"), 100)).toEqual([{ path: "bin/run", ...executable }]);
});

test.each(["gnu", "pax", "ustar"] as const)("a %s tar archive keeps long names and drops setuid", async (name) => {
  expect(await unpack("tgz", archive(name), 100)).toEqual([{ path: "d/".repeat(60) + "run", ...executable }]);
});

test.each([
  ["more than 99 bytes", "zip", archive("zip"), 99],
  ["more than 99 bytes", "tgz", archive("pax"), 99],
  ['contains ".."', "tgz", archive("parent"), 100],
  ["invalid tgz archive", "tgz", archive("pax").subarray(0, 50), 100],
  ["invalid tar archive", "tar", Buffer.from("<html>"), 100],
  ['"7z" is not supported', "7z", archive("zip"), 100],
])("rejects with %s (%s)", async (message, format, bytes, maxBytes) => {
  await expect(unpack(format, bytes, maxBytes)).rejects.toThrow(message);
});
