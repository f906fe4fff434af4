import { ed25519Verifier, identityFromSeed } from "@revoada/attest-blake3";
import type { ClusterId, Identity, NodeId, SignatureVerifier } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import {
  CachingReader,
  type Frame,
  type Reader,
  type ReadItem,
  type SignedItem,
} from "@revoada/membership-gossip/internal";

const goodSignature: unique symbol = Symbol("the signature that was found to be good");
const asFrame: unique symbol = Symbol("what the bytes say");

/** Bytes with their decoded value attached. A WeakMap of this size would dominate garbage collection. */
interface NotedBytes extends Uint8Array {
  [goodSignature]?: Uint8Array;
  [asFrame]?: Frame;
}

/** The signers and signature verifier of a world. */
export interface Signatures {
  readonly verifier: SignatureVerifier;
  identity(number: number): Identity;
}

/** Ed25519, as in production: for worlds of some dozens of nodes. */
export function realSignatures(): Signatures {
  return {
    verifier: ed25519Verifier(),
    identity(number) {
      const seed = new Uint8Array(32);
      new DataView(seed.buffer).setUint32(0, number + 1);
      return identityFromSeed(seed);
    },
  };
}

/** A 64-byte digest of signer and message that takes about a microsecond. */
function paperSignature(signer: NodeId, message: Uint8Array): Uint8Array {
  let high = Number.parseInt(signer.slice(0, 8), 16) | 0;
  let low = Number.parseInt(signer.slice(8, 16), 16) | 0;
  for (const byte of message) {
    high = Math.imul(high ^ byte, 0x01000193) ^ (low >>> 15);
    low = Math.imul(low ^ byte, 0x85ebca6b) ^ (high >>> 13);
  }
  const signature = new Uint8Array(64);
  const words = new DataView(signature.buffer);
  for (let word = 0; word < 16; word++) {
    high = Math.imul(high ^ (high >>> 16) ^ word, 0xc2b2ae35) ^ low;
    low = Math.imul(low ^ (low >>> 13), 0x9e3779b1) + high;
    words.setInt32(word * 4, high);
  }
  return signature;
}

/** Cheap, insecure signatures for large simulations. */
export function paperSignatures(): Signatures {
  return {
    verifier: {
      verify(signer, message: NotedBytes, signature) {
        if (message[goodSignature] === signature) return true;
        const isGood = Buffer.compare(paperSignature(signer, message), signature) === 0;
        if (isGood) message[goodSignature] = signature;
        return isGood;
      },
    },
    identity(number) {
      const id = seededRandom(`node ${number}`).bytes(32).toHex() as NodeId;
      return { id, sign: (message) => paperSignature(id, message) };
    },
  };
}

const rememberedMax = 60_000;

/**
 * Decodes each frame and item once for all cores.
 *
 * Only a sample of the frames is decoded from bytes; the rest reuse the sender's object. The trace is the same either
 * way.
 */
export class SharedReader implements Reader {
  readonly #reader = new CachingReader(rememberedMax);
  readonly #readsEvery: number;
  #written = 0;

  constructor(readsEvery: number) {
    this.#readsEvery = readsEvery;
  }

  wrote(bytes: NotedBytes, frame: Frame): void {
    this.#written += 1;
    if (this.#written % this.#readsEvery !== 0) bytes[asFrame] = frame;
  }

  frame(bytes: NotedBytes, clusterId: ClusterId): Frame {
    return (bytes[asFrame] ??= this.#reader.frame(bytes, clusterId));
  }

  item(signed: SignedItem, clusterId: ClusterId): ReadItem {
    return this.#reader.item(signed, clusterId);
  }
}
