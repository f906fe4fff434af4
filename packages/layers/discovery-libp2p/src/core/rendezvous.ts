import { blake3 } from "@noble/hashes/blake3.js";
import { sha256 } from "@noble/hashes/sha2.js";

/** How the nodes of one group find each other. Everything is derived from a value that only they know. */
export interface Rendezvous {
  /** Encrypts every libp2p connection from the first byte: without it no handshake can begin. 32 bytes. */
  readonly networkKey: Uint8Array;
  /** The service name for mDNS. It is visible on the LAN and does not reveal the cluster. */
  readonly serviceTag: string;
  /** The key that every node provides in the DHT: a SHA-256 digest, because kad-dht silently drops other provider records. */
  readonly providerDigest: Uint8Array;
  /** Signed together with a node's addresses, so that the signature is valid in this group only. 32 bytes. */
  readonly context: Uint8Array;
}

/** The length of a group's secret in bytes. */
export const groupLength = 32;

const base32 = "abcdefghijklmnopqrstuvwxyz234567";

/**
 * Derives the rendezvous from 32 bytes that the nodes and invited nodes know: the cluster id.
 *
 * Each part is a keyed BLAKE3 hash, so that no part reveals another or the group.
 */
export function rendezvousOf(group: Uint8Array): Rendezvous {
  const derive = (purpose: string): Uint8Array =>
    blake3(new TextEncoder().encode(`revoada/discovery/1/${purpose}`), { key: group });
  return {
    networkKey: derive("network"),
    // RFC 6763 §7.2: a service name has at most 15 characters.
    serviceTag: `_rvd${textOf(derive("mdns"), 11)}._udp.local`,
    providerDigest: sha256(derive("provider")),
    context: derive("whereabouts"),
  };
}

/** The first `length` characters in base32, five bits each. */
function textOf(bytes: Uint8Array, length: number): string {
  let text = "";
  for (let at = 0; at < length; at += 1) {
    const bit = at * 5;
    const pair = ((bytes[bit >> 3] ?? 0) << 8) | (bytes[(bit >> 3) + 1] ?? 0);
    text += base32[(pair >> (11 - (bit & 7))) & 31] ?? "";
  }
  return text;
}
