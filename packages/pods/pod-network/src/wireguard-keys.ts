import { createPrivateKey, createPublicKey } from "node:crypto";
import { InvalidValueError, type NodeId, type Signer } from "@revoada/fabric";
import { formatCidr } from "./core/ipv4.ts";
import type { NetworkNode } from "./core/nodes.ts";

/** What precedes a raw X25519 key in PKCS #8 (RFC 8410). */
const pkcs8Prefix = Buffer.from("302e020100300506032b656e04220420", "hex");
/** `wg` refuses a whole configuration for one key whose unused bits are set. */
const signedKeyPattern = /^([A-Za-z\d+/]{42}[AEIMQUYcgkosw048]=) ([A-Za-z\d+/]{86}==)$/;

/** What the mode `wireguard` needs. */
export interface WireGuardOptions {
  /** 32 secret bytes. With the same ones after a restart, traffic is not interrupted. */
  readonly privateKey: Uint8Array;
  /** Signs with this node's identity. */
  readonly signer: Pick<Signer, "identity" | "verifySignature">;
  /** The members of the cluster. A Node's key counts only if the member of that name has signed it. */
  readonly members: () => readonly { readonly id: NodeId; readonly name: string }[];
  /** Called when `wireguard-go` has exited. The next `sync` starts it again. */
  readonly onExit: () => void;
}

type Place = Pick<NetworkNode, "name" | "address" | "pods">;

/** Covers the address and the pod range, so that editing a Node cannot lead its traffic to another member. */
function statement(publicKey: string, { name, address, pods }: Place): string {
  return ["revoada wireguard key 1", publicKey, name, address, formatCidr(pods)].join("\n");
}

/** As in RFC 7748, section 5. The kernel stores this form, and would take any other for a new key and renew all sessions. */
function clamped(privateKey: Uint8Array): Buffer {
  const key = Buffer.from(privateKey);
  key[0] = key.readUInt8(0) & 248;
  key[31] = (key.readUInt8(31) & 127) | 64;
  return key;
}

/** This node's WireGuard keys, in base64, and the signatures that bind public keys to members. */
export class WireGuardKeys {
  readonly privateKey: string;
  readonly publicKey: string;
  readonly #options: Omit<WireGuardOptions, "onExit">;
  /** The results of the last `verified`, which is called for each change of any Service. */
  #verdicts = new Map<string, boolean>();

  constructor(options: Omit<WireGuardOptions, "onExit">) {
    const { privateKey } = options;
    if (privateKey.length !== 32) throw new InvalidValueError("wireGuard.privateKey.length", privateKey.length, "32");
    const key = createPrivateKey({ key: Buffer.concat([pkcs8Prefix, privateKey]), format: "der", type: "pkcs8" });
    this.privateKey = clamped(privateKey).toString("base64");
    this.publicKey = createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-32).toString("base64");
    this.#options = options;
  }

  /** The value of this node's annotation. Equal input gives an equal result. */
  signedKey(self: Place): string {
    const signature = this.#options.signer.identity.sign(Buffer.from(statement(this.publicKey, self)));
    return `${this.publicKey} ${signature.toBase64()}`;
  }

  /** The nodes whose key is signed by the member of their name. */
  verified(nodes: readonly NetworkNode[]): readonly NetworkNode[] {
    const { members, signer } = this.#options;
    const ids = new Map(members().map(({ name, id }) => [name, id]));
    const known = this.#verdicts;
    this.#verdicts = new Map();
    return nodes.filter((node) => {
      const id = ids.get(node.name);
      const [, key, signature = ""] = signedKeyPattern.exec(node.signedKey ?? "") ?? [];
      if (id === undefined || key === undefined) return false;
      const message = statement(key, node);
      const input = `${id} ${signature} ${message}`;
      const isValid =
        known.get(input) ?? signer.verifySignature(id, Buffer.from(message), Buffer.from(signature, "base64"));
      this.#verdicts.set(input, isValid);
      return isValid;
    });
  }
}
