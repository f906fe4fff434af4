import type { StoreId } from "@revoada/fabric";

/** A host's statement to one peer replica that it leads a group in a term. */
export interface Claim {
  readonly groupId: Uint8Array;
  readonly term: number;
  readonly toStore: StoreId;
}

/** An added or withdrawn claim. */
export interface ClaimChange {
  readonly key: string;
  readonly groupId: Uint8Array;
  readonly claim: Claim | undefined;
}

/** Claims per pair of hosts. Further groups send their own heartbeats. */
export const maxClaims = 16_384;

interface Versioned {
  readonly claim: Claim;
  /** The version from which on it is part of the set. */
  readonly version: number;
}

/**
 * This host's versioned set of claims towards one peer.
 *
 * Every beat carries all changes since the acknowledged version, so lost frames need no retransmission.
 */
export class OwnClaims {
  readonly #claims = new Map<string, Versioned>();
  readonly #changes = new Map<string, { readonly version: number; readonly groupId: Uint8Array }>();
  #version: number;
  #acknowledged = 0;

  /** `version` is the highest ever sent. If it is not 0, the peer is first sent an empty set. */
  constructor(version = 0) {
    this.#version = version;
  }

  get version(): number {
    return this.#version;
  }

  get acknowledged(): number {
    return this.#acknowledged;
  }

  get size(): number {
    return this.#claims.size;
  }

  /** True while the peer lacks the current version. */
  get isBehind(): boolean {
    return this.#acknowledged < this.#version;
  }

  get(key: string): Versioned | undefined {
    return this.#claims.get(key);
  }

  keys(): Iterable<string> {
    return this.#claims.keys();
  }

  /** Adds or replaces the claim of a group. Returns false at the limit. */
  add(key: string, claim: Claim): boolean {
    const known = this.#claims.get(key)?.claim;
    if (known !== undefined && known.term === claim.term && known.toStore === claim.toStore) return true;
    if (known === undefined && this.#claims.size >= maxClaims) return false;
    this.#version += 1;
    this.#claims.set(key, { claim, version: this.#version });
    this.#changes.set(key, { version: this.#version, groupId: claim.groupId });
    if (this.#changes.size > maxClaims) this.startOver();
    return true;
  }

  remove(key: string): boolean {
    const known = this.#claims.get(key);
    if (known === undefined) return false;
    this.#claims.delete(key);
    this.#version += 1;
    this.#changes.set(key, { version: this.#version, groupId: known.claim.groupId });
    // Resending the whole set is shorter than the changes.
    if (this.#changes.size > maxClaims) this.startOver();
    return true;
  }

  /** True if the peer has acknowledged this claim. */
  isTaken(key: string): boolean {
    const known = this.#claims.get(key);
    return known !== undefined && known.version <= this.#acknowledged;
  }

  /** The changes that the peer lacks. */
  changes(): readonly ClaimChange[] {
    const list: ClaimChange[] = [];
    for (const [key, { groupId }] of this.#changes) list.push({ key, groupId, claim: this.#claims.get(key)?.claim });
    return list;
  }

  /** Records the peer's acknowledgement of `version`. */
  confirm(version: number): void {
    if (version <= this.#acknowledged) return;
    this.#acknowledged = version;
    for (const [key, change] of this.#changes) if (change.version <= version) this.#changes.delete(key);
  }

  /** Resends the whole set. */
  startOver(): void {
    this.#acknowledged = 0;
    this.#changes.clear();
    // A new version, so that a response to an earlier beat cannot acknowledge it.
    this.#version += 1;
    for (const [key, { claim }] of this.#claims) {
      this.#claims.set(key, { claim, version: this.#version });
      this.#changes.set(key, { version: this.#version, groupId: claim.groupId });
    }
  }
}

/** A peer's claims towards this host, and which of them are refused. */
export class HeardClaims {
  readonly #claims = new Map<string, Claim>();
  readonly #refused = new Set<string>();
  #version = 0;

  get version(): number {
    return this.#version;
  }

  get size(): number {
    return this.#claims.size;
  }

  keys(): Iterable<string> {
    return this.#claims.keys();
  }

  get(key: string): Claim | undefined {
    return this.#claims.get(key);
  }

  isAccepted(key: string): boolean {
    return this.#claims.has(key) && !this.#refused.has(key);
  }

  /** Groups whose claims are not accepted. */
  refused(): readonly string[] {
    return [...this.#refused];
  }

  /** True if changes since `base` can be applied to what is held. */
  follows(base: number): boolean {
    return base <= this.#version;
  }

  set(key: string, claim: Claim): void {
    this.#claims.set(key, claim);
    this.#refused.add(key);
  }

  delete(key: string): void {
    this.#claims.delete(key);
    this.#refused.delete(key);
  }

  /** Everything has been applied up to `version`. */
  reach(version: number): void {
    this.#version = Math.max(this.#version, version);
  }

  /** Accepts or refuses a claim. Returns true if that changed. */
  judge(key: string, accepted: boolean): boolean {
    if (!this.#claims.has(key) || this.#refused.has(key) === !accepted) return false;
    if (accepted) this.#refused.delete(key);
    else this.#refused.add(key);
    return true;
  }

  clear(): void {
    this.#claims.clear();
    this.#refused.clear();
    this.#version = 0;
  }
}
