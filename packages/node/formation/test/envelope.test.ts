import { expect, test } from "vitest";
import { commandCodec, type CommandKind, commandKinds, openEnvelope, sealEnvelope } from "../src/machine/envelope.ts";

test.each(Object.entries(commandKinds))("a %s command is version 1 and kind %i on the wire", (kind, number) => {
  const bytes = sealEnvelope(kind as CommandKind, Uint8Array.of(7, 8));
  expect([...bytes]).toEqual([1, number, 7, 8]);
  expect(openEnvelope(bytes)).toEqual({ kind, body: Uint8Array.of(7, 8) });
});

test.each([[[]], [[1]], [[2, 1, 0]], [[1, 99, 0]]])(
  "the bytes %j are of a newer version and stop the replica",
  (bytes) => {
    const newer = expect.objectContaining({ code: "RAFT_NEWER_COMMAND" });
    expect(() => openEnvelope(Uint8Array.from(bytes))).toThrow(newer);
    // The log decodes forwarded commands before it appends them, so this one never enters a log.
    expect(() => commandCodec.decodeCommand(Uint8Array.from(bytes))).toThrow(newer);
  },
);
