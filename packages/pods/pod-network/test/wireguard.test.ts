import { createPublicKey, generateKeyPairSync, sign, verify } from "node:crypto";
import { type NodeId, parseNodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { type Cidr, parseCidr } from "../src/core/ipv4.ts";
import { wireGuardConfig } from "../src/core/wireguard.ts";
import { WireGuardKeys } from "../src/wireguard-keys.ts";

const cidr = (text: string) => parseCidr(text) as Cidr;

function verifySignature(id: NodeId, message: Uint8Array, signature: Uint8Array): boolean {
  const key = { kty: "OKP", crv: "Ed25519", x: Buffer.from(id, "hex").toString("base64url") };
  return verify(null, message, createPublicKey({ key, format: "jwk" }), signature);
}

function cluster() {
  const members: { id: NodeId; name: string }[] = [];
  const add = (name: string, privateKey = Buffer.alloc(32, name)) => {
    const pair = generateKeyPairSync("ed25519");
    const id = parseNodeId(pair.publicKey.export({ format: "der", type: "spki" }).subarray(-32).toString("hex"));
    const identity = { id, sign: (message: Uint8Array) => sign(null, message, pair.privateKey) };
    const keys = new WireGuardKeys({ privateKey, signer: { identity, verifySignature }, members: () => members });
    const number = members.push({ id, name });
    const place = { name, address: `192.0.2.${number}`, pods: cidr(`10.244.${number}.0/24`) };
    return {
      keys,
      node: { ...place, link: cidr("192.0.2.0/24"), mode: "wireguard", signedKey: keys.signedKey(place) },
    };
  };
  return { members, add, a: add("a"), b: add("b"), c: add("c") };
}

test("a key counts for as long as its signer is the member of that name", () => {
  const { members, add, a, b, c } = cluster();
  expect(a.keys.verified([b.node, c.node])).toEqual([b.node, c.node]);
  members.pop();
  expect(a.keys.verified([b.node, c.node])).toEqual([b.node]);
  const successor = add("c");
  expect(a.keys.verified([c.node, successor.node])).toEqual([successor.node]);
});

test("a Node whose key, address or pod range was edited is no peer", () => {
  const { a, b, c } = cluster();
  const edits = [
    { signedKey: "" },
    { signedKey: `${b.node.signedKey}\n[Peer]` },
    { signedKey: b.node.signedKey.replace(b.keys.publicKey, c.keys.publicKey) },
    { signedKey: c.keys.signedKey(b.node) },
    { address: c.node.address },
    { pods: c.node.pods },
  ];
  for (const edit of edits) expect(a.keys.verified([b.node, { ...b.node, ...edit }])).toEqual([b.node]);
});

test("a node with another's public key takes neither its endpoint nor its range", () => {
  const { add, a, b, c } = cluster();
  const copy = add("d", Buffer.alloc(32, "b"));
  expect(wireGuardConfig(a.keys.privateKey, [b.node, c.node, copy.node]).match(/^(Allowed|Endpoint).*/gm)).toEqual([
    "AllowedIPs = 10.244.2.0/24, 10.244.4.0/24",
    "AllowedIPs = 10.244.3.0/24",
    "Endpoint = 192.0.2.3:7398",
  ]);
});
