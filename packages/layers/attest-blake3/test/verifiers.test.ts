import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE, concatBytes } from "@noble/curves/utils.js";
import { sha512 } from "@noble/hashes/sha2.js";
import { ed25519Verifier } from "@revoada/attest-blake3";
import { portableVerifier } from "@revoada/attest-blake3/verify";
import type { NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { id, node } from "./support.ts";

const { Point } = ed25519;
type CurvePoint = InstanceType<typeof Point>;

const verifiers = [portableVerifier(), ed25519Verifier()] as const;
const secret = 0x1234_5678_9abcn;
const nonce = 0xfedc_ba98n;
/** A point of order eight. */
const torsion = Point.fromHex("c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a");

interface Signed {
  readonly signer: NodeId;
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
  /** The hash that both sides multiply the key by. */
  readonly challenge: bigint;
}

/** Signs as RFC 8032 does, with a part of small order added to the key or to R: what a holder of the secret can do. */
function sign(message: Uint8Array, { key, r }: { readonly key: CurvePoint; readonly r: CurvePoint }): Signed {
  const publicKey = Point.BASE.multiply(secret).add(key).toBytes();
  const encodedR = Point.BASE.multiply(nonce).add(r).toBytes();
  const challenge = Point.Fn.create(bytesToNumberLE(sha512(concatBytes(encodedR, publicKey, message))));
  const s = Point.Fn.toBytes(Point.Fn.create(nonce + challenge * secret));
  const signer = Buffer.from(publicKey).toString("hex") as NodeId;
  return { signer, message, signature: concatBytes(encodedR, s), challenge };
}

function answers({ signer, message, signature }: Omit<Signed, "challenge">): readonly boolean[] {
  return verifiers.map((verifier) => verifier.verify(signer, message, signature));
}

const zero = Point.ZERO;
const messages = Array.from({ length: 16 }, (_, n) => Uint8Array.of(n));

test("a valid signature is accepted by both verifiers", () => {
  for (const message of messages) expect(answers(sign(message, { key: zero, r: zero }))).toEqual([true, true]);
});

test("a signature that holds only with the cofactor is refused by both verifiers", () => {
  for (const message of messages) {
    const signed = sign(message, { key: zero, r: torsion });
    const publicKey = Buffer.from(signed.signer, "hex");
    expect(ed25519.verify(signed.signature, message, publicKey, { zip215: false })).toBe(true);
    expect(answers(signed)).toEqual([false, false]);
  }
});

test("under a key with a part of small order both verifiers accept the same signatures: one in eight", () => {
  const signed = messages.map((message) => sign(message, { key: torsion, r: zero }));
  for (const each of signed) expect(answers(each)).toEqual(Array(2).fill(each.challenge % 8n === 0n));
  expect(new Set(signed.map(({ challenge }) => challenge % 8n === 0n)).size).toBe(2);
});

test("malleable, truncated and foreign signatures and unusable keys are refused by both verifiers", () => {
  const message = Uint8Array.of(1, 2, 3);
  const signature = node("a").identity.sign(message);
  const s = bytesToNumberLE(signature.subarray(32)) + Point.Fn.ORDER;
  const malleable = signature.slice();
  malleable.set(Buffer.from(s.toString(16).padStart(64, "0"), "hex").toReversed(), 32);
  const refused = [
    { signer: id("b"), message, signature },
    { signer: id("a"), message: Uint8Array.of(1, 2), signature },
    { signer: id("a"), message, signature: malleable },
    { signer: id("a"), message, signature: signature.slice(1) },
    { signer: "nonsense" as NodeId, message, signature },
    // Of small order, with y reduced and not, and a y that is not reduced.
    ...[
      "00".repeat(32),
      `01${"00".repeat(31)}`,
      `ec${"ff".repeat(30)}7f`,
      `ee${"ff".repeat(30)}7f`,
      `f0${"ff".repeat(30)}7f`,
    ].map((key) => ({ signer: key as NodeId, message, signature: new Uint8Array(64).with(0, 1) })),
  ];
  expect(answers({ signer: id("a"), message, signature })).toEqual([true, true]);
  for (const each of refused) expect(answers(each)).toEqual([false, false]);
});
