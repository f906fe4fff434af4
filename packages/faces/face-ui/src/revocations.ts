import { join } from "node:path";
import type { Consistency, ServedFaceContext } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { Mutex, waitAtMost } from "@revoada/utils";
import { type Grant, revocationFile } from "./grant-files.ts";

/** A node without a replica must ask another, and the page has to work without one. */
const answerWaitMs = 1000;

/**
 * Ends the links that are older than a revocation. A link is made from files alone, so the face keeps the revision of the latest revocation in
 * one, and each link records it. No clocks are compared.
 */
export class Revocations {
  readonly #context: ServedFaceContext;
  readonly #mutex = new Mutex();

  constructor(context: ServedFaceContext) {
    const { access, signal } = context;
    this.#context = context;
    const unsubscribe = access.onChange?.(() => void this.publish());
    if (unsubscribe !== undefined) signal.addEventListener("abort", unsubscribe);
  }

  /**
   * Writes the file for new links. Never rejects.
   *
   * `isStarting` keeps a later revision: the replica may still be applying its log, and without a quorum nothing tells when it has done so.
   */
  async publish({ isStarting = false }: { readonly isStarting?: boolean } = {}): Promise<void> {
    const { access, node, logger, signal } = this.#context;
    const path = join(node.directory, revocationFile);
    const written = this.#mutex.run(async () => {
      const revision = (await access.lastRevocation?.({ consistency: "stale" })) ?? 0;
      if (isStarting && (readJsonFile<{ readonly revision?: number }>(path)?.revision ?? 0) > revision) return;
      if (!signal.aborted) replaceFile(path, JSON.stringify({ revision }));
    });
    await waitAtMost(answerWaitMs, written, this.#context).catch((error: unknown) =>
      logger.debug("failed to record the latest revocation", { error }),
    );
  }

  /** True if a credential of the grant's user was revoked, or a key replaced, since its link was made. */
  async hasEnded({ user, lastRevocation = 0 }: Grant, consistency: Consistency): Promise<boolean> {
    return ((await this.#context.access.lastRevocation?.({ user: user.name, consistency })) ?? 0) > lastRevocation;
  }

  /** As {@link hasEnded}, by what this node knows now. */
  async isKnownToHaveEnded(grant: Grant): Promise<boolean> {
    const { logger } = this.#context;
    const hasEnded = await waitAtMost(answerWaitMs, this.hasEnded(grant, "stale"), this.#context).catch(
      (error: unknown) => logger.debug("failed to read the revocations", { error }),
    );
    return hasEnded === true;
  }
}
