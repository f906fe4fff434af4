import { createHmac, hkdfSync, timingSafeEqual } from "node:crypto";
import { decodeCanonical, encodeCanonical } from "@revoada/attest-blake3/internal";
import { type Address, isFabricError, type NodeId, parseNodeId } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { ExpectInvalidError } from "../../errors.ts";

/** The id and addresses of a bootstrap node. */
export interface ExpectedNode {
  readonly id: NodeId;
  readonly addresses: readonly Address[];
}

/** The sender's side. It is authenticated, so that messages cannot be reflected. */
export type Side = "founder" | "follower";

const domain = "revoada/expect/1";
const maxNodes = 64;
const leastSecretBytes = 16;
const maxWordBytes = 64 * 1024;

/** `ID HOST:PORT[,HOST:PORT…]` a line, or an id alone where the nodes find each other; `#` begins a comment. Throws `NODE_EXPECT_INVALID` with the line. */
export function parseExpectedNodes(text: string, path: string): readonly ExpectedNode[] {
  const nodes: ExpectedNode[] = [];
  for (const [index, line] of text.split("\n").entries()) {
    const words = line
      .replace(/#.*$/, "")
      .trim()
      .split(/\s+/)
      .filter((word) => word !== "");
    if (words.length === 0) continue;
    const [id = "", list] = words;
    const addresses = list?.split(",") ?? [];
    const fits = addresses.every((address) => /^(\[[0-9a-fA-F:.]+\]|[\w.-]+):\d{1,5}$/.test(address));
    if (words.length > 2 || !fits || addresses.length > 16)
      throw new ExpectInvalidError(
        `${path}:${index + 1}: expected a node id and perhaps host:port, separated by a space`,
      );
    try {
      nodes.push({ id: parseNodeId(id), addresses });
    } catch {
      throw new ExpectInvalidError(`${path}:${index + 1}: ${JSON.stringify(id.slice(0, 80))} is no node id`);
    }
  }
  return nodes;
}

/** Checks what does not depend on which of the nodes this is. Throws `NODE_EXPECT_INVALID`. */
export function checkExpectation(
  {
    count,
    nodes,
    secret,
  }: { readonly count: number; readonly nodes: readonly ExpectedNode[]; readonly secret: Uint8Array },
  hasDiscovery: boolean,
): void {
  if (nodes.length === 0 || nodes.length > maxNodes)
    throw new ExpectInvalidError(`${nodes.length} nodes are listed, expected 1 to ${maxNodes}`);
  const twice = nodes.find(({ id }, index) => nodes.findIndex((other) => other.id === id) < index);
  if (twice !== undefined) throw new ExpectInvalidError(`node ${twice.id} is listed twice`);
  if (nodes.length !== count) throw new ExpectInvalidError(`${nodes.length} nodes are listed, ${count} are expected`);
  if (secret.length < leastSecretBytes)
    throw new ExpectInvalidError(`the secret has ${secret.length} bytes, at least ${leastSecretBytes} are needed`);
  // One of them may be this node.
  if (!hasDiscovery && nodes.filter(({ addresses }) => addresses.length === 0).length > 1)
    throw new ExpectInvalidError(
      "nodes are listed without an address, and no discovery is configured: see --seed and --discover",
    );
}

/**
 * The shared state of bootstrap nodes: their ids and a secret. The lowest id is the founder. Every message is bound to
 * the ids, the secret and the connection.
 */
export class Expectation {
  readonly self: NodeId;
  /** By ascending id. */
  readonly nodes: readonly ExpectedNode[];
  readonly founder: NodeId;
  /** How many nodes are known to take part, this one included. */
  present = 1;
  readonly #secret: Uint8Array;
  readonly #context: Uint8Array;
  readonly #key: Buffer;

  /** Throws `NODE_EXPECT_INVALID`. */
  constructor(given: {
    readonly self: NodeId;
    readonly count: number;
    readonly nodes: readonly ExpectedNode[];
    readonly secret: Uint8Array;
  }) {
    const { self, count, nodes, secret } = given;
    const sorted = nodes.toSorted((a, b) => (a.id < b.id ? -1 : 1));
    checkExpectation({ count, nodes, secret }, true);
    if (!sorted.some(({ id }) => id === self))
      throw new ExpectInvalidError(`this node, ${self}, is not among those that are listed`);
    this.self = self;
    this.nodes = sorted;
    this.founder = (sorted[0] as ExpectedNode).id;
    this.#secret = secret;
    this.#context = encodeCanonical(sorted.map(({ id }) => id));
    this.#key = this.#derive("words", 32);
  }

  get isFounder(): boolean {
    return this.self === this.founder;
  }

  /** All other bootstrap nodes. */
  get others(): readonly ExpectedNode[] {
    return this.nodes.filter(({ id }) => id !== this.self);
  }

  has(id: NodeId): boolean {
    return this.nodes.some((node) => node.id === id);
  }

  /** 48 secret bytes from which each bootstrap node derives the same join token. */
  tokenMaterial(): Uint8Array {
    return this.#derive("token", 48);
  }

  /** A secret 32-byte discovery group, used until the cluster has an id. */
  meetingGroup(): Uint8Array {
    return this.#derive("meeting", 32);
  }

  /** Authenticates a message for one connection. `binding` is its channel binding (RFC 9266). */
  seal(side: Side, binding: Uint8Array, body: Readonly<Record<string, string | boolean | Uint8Array>>): Uint8Array {
    const bytes = encodeCanonical({ ...body });
    return encodeCanonical({ version: 1, body: bytes, mac: new Uint8Array(this.#mac(side, binding, bytes)) });
  }

  /** Verifies a peer's message. Undefined if the peer has other ids or another secret. */
  open(side: Side, binding: Uint8Array, word: Uint8Array): FieldReader | undefined {
    try {
      const outer = new FieldReader(decodeCanonical(word, { maxBytes: maxWordBytes }), "word");
      const version = outer.take("version");
      const body = outer.take("body");
      const mac = outer.take("mac");
      outer.finish();
      if (version !== 1 || !(body instanceof Uint8Array) || !(mac instanceof Uint8Array)) return undefined;
      const expected = this.#mac(side, binding, body);
      if (mac.length !== expected.length || !timingSafeEqual(mac, expected)) return undefined;
      return new FieldReader(decodeCanonical(body, { maxBytes: maxWordBytes }), "word");
    } catch (error) {
      if (isFabricError(error)) return undefined;
      throw error;
    }
  }

  #mac(side: Side, binding: Uint8Array, body: Uint8Array): Buffer {
    return createHmac("sha256", this.#key)
      .update(encodeCanonical([domain, side, binding, body]))
      .digest();
  }

  #derive(purpose: string, length: number): Buffer {
    const info = encodeCanonical([purpose, this.#context]);
    return Buffer.from(hkdfSync("sha256", this.#secret, domain, info, length));
  }
}
