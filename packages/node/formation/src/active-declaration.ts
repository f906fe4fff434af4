import type { Declared, Logger, Signer, TopologyStrategy } from "@revoada/fabric";
import { shapedTopology, topologyByName } from "@revoada/topology";
import { equalBytes, messageOf } from "@revoada/utils";
import { ClusterDeclaration } from "./declaration.ts";

/** Decodes a committed declaration. Rejects if it names a topology that this node does not have. */
export type UnderstandDeclaration = (bytes: Uint8Array) => Promise<ClusterDeclaration>;

/** The gossip key under which a node publishes the start of the hash of the declaration that it follows. */
export const declaredKey = "declared";

/** A placeholder for topologies of which only the name matters. */
function namedOnly(name: string, { minNodes }: { readonly minNodes: number }): TopologyStrategy {
  return shapedTopology({ name, minNodes, targetMasters: (eligible) => eligible });
}

/** Decodes a declaration without loading its topology, with the same result on every node. Throws as `decode` does. */
export function readDeclaration(bytes: Uint8Array): ClusterDeclaration {
  return ClusterDeclaration.decode(bytes, namedOnly);
}

/** `<face>/<strategy>/<topology>`, or a placeholder for invalid bytes. */
export function declarationId(bytes: Uint8Array): string {
  try {
    return readDeclaration(bytes).id();
  } catch {
    return "an unreadable declaration";
  }
}

/** Decodes declarations with built-in topologies only: the default. */
export async function understandBuiltIn(bytes: Uint8Array): Promise<ClusterDeclaration> {
  return ClusterDeclaration.decode(bytes, topologyByName);
}

export interface ActiveDeclarationOptions {
  /** The declaration at startup. */
  readonly declaration: ClusterDeclaration;
  readonly understand: UnderstandDeclaration;
  readonly attestor: Signer;
  readonly logger: Logger;
  /** Called after another declaration was adopted. */
  readonly onAdopted: () => void;
}

/**
 * The declaration that this node follows. When another one is committed, the node decodes it first, which may take a moment and fails if its
 * topology is not installed. Until then it keeps the previous one and does not act on the new one.
 */
export class ActiveDeclaration {
  readonly #options: ActiveDeclarationOptions;
  #current: ClusterDeclaration;
  #bytes: Uint8Array;
  #wanted: Uint8Array | undefined;
  #refusal: string | undefined;

  constructor(options: ActiveDeclarationOptions) {
    this.#options = options;
    this.#current = options.declaration;
    this.#bytes = options.declaration.encode();
  }

  /** The last declaration that was understood here. */
  get current(): ClusterDeclaration {
    return this.#current;
  }

  /** Canonical bytes of {@link current}. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Why the committed declaration cannot be followed on this node; undefined if it is followed or still being decoded. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** The value published under {@link declaredKey}. */
  mark(bytes: Uint8Array = this.#bytes): string {
    return this.#options.attestor.hash(bytes).slice(0, 16);
  }

  /** True if this node follows the declaration that the formation has committed. */
  follows(declared: Declared | undefined): boolean {
    return declared === undefined || equalBytes(declared.declaration, this.#bytes);
  }

  /** Starts to follow the committed declaration. Cheap where that has happened already. */
  follow(declared: Declared | undefined): void {
    if (declared === undefined || this.follows(declared)) {
      this.#wanted = undefined;
      this.#refusal = undefined;
      return;
    }
    if (this.#wanted !== undefined && equalBytes(this.#wanted, declared.declaration)) return;
    this.#refusal = undefined;
    this.#wanted = declared.declaration;
    void this.#adopt(declared.declaration);
  }

  /** Retries a refused declaration, since its requirements may have been installed or allowed meanwhile. */
  async again(): Promise<void> {
    const wanted = this.#wanted;
    if (wanted !== undefined && this.#refusal !== undefined) await this.#adopt(wanted);
  }

  /** Resolves a declaration against this node's layers. */
  understand(bytes: Uint8Array): Promise<ClusterDeclaration> {
    return this.#options.understand(bytes);
  }

  async #adopt(bytes: Uint8Array): Promise<void> {
    const { logger, onAdopted } = this.#options;
    let understood: ClusterDeclaration;
    try {
      understood = await this.understand(bytes);
    } catch (error) {
      if (this.#wanted !== bytes) return;
      this.#refusal = messageOf(error);
      logger.error("cannot follow the active declaration", {
        declaration: declarationId(bytes),
        error,
      });
      return;
    }
    // Another one may have been committed meanwhile.
    if (this.#wanted !== bytes) return;
    logger.info("active declaration changed", { before: this.#current.id(), now: understood.id() });
    this.#current = understood;
    this.#bytes = bytes;
    this.#wanted = undefined;
    this.#refusal = undefined;
    onAdopted();
  }
}

/** Settings that a running node cannot change, because its log and its membership were created with the old values. */
export function unadoptedSettings(started: ClusterDeclaration, current: ClusterDeclaration): readonly string[] {
  const settingsOf = ({ strategy }: ClusterDeclaration): ReadonlyMap<string, number> =>
    new Map<string, number>([
      ["consensus.electionTimeoutMs", strategy.consensus.electionTimeoutMs],
      ["consensus.snapshotIntervalEntries", strategy.consensus.snapshotIntervalEntries],
      ...Object.entries(strategy.membership).map(([name, value]) => [`membership.${name}`, value] as const),
    ]);
  const before = settingsOf(started);
  const now = settingsOf(current);
  return [...now].filter(([name, value]) => before.get(name) !== value).map(([name]) => name);
}
