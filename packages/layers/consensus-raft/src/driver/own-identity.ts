import { createHash } from "node:crypto";
import type { Configuration, ReplicaId } from "@revoada/fabric";
import { TaskFailures } from "@revoada/utils";
import { membersOf } from "../core/configuration.ts";
import { includesReplica } from "../core/kinship.ts";
import { identityLength, type Stamp, stampOf } from "../wire/identity.ts";
import { readIdentityFile, writeIdentityFile } from "./identity-file.ts";
import type { OpenedLog } from "./opening.ts";
import type { ResolvedOptions } from "./options.ts";

type Options = Pick<
  ResolvedOptions<never, never>,
  "id" | "clock" | "random" | "disk" | "groupId" | "identityFile" | "electionTimeoutMs" | "logger" | "metrics"
>;

/** Runs `work` before any later write of the log, or calls `dropped`. */
export type BeforeNextWrite = (work: () => Promise<void>, dropped: () => void) => void;

/** Election timeouts between two attempts to write the file. */
const retryTimeouts = 4;

/** The identity of the group that this replica belongs to: made, taken and kept on disk. */
export class OwnIdentity {
  readonly #options: Options;
  readonly #beforeNextWrite: BeforeNextWrite;
  readonly #saveFailures: TaskFailures;
  #self!: ReplicaId;
  #value: string | undefined;
  #stamp: Stamp = stampOf(undefined);
  #cancelRetry: (() => void) | undefined;
  #isStopped = false;

  constructor(options: Options, beforeNextWrite: BeforeNextWrite) {
    this.#options = options;
    this.#beforeNextWrite = beforeNextWrite;
    this.#saveFailures = new TaskFailures("failed to save the group's identity", options);
  }

  get self(): ReplicaId {
    return this.#self;
  }

  get value(): string | undefined {
    return this.#value;
  }

  get stamp(): Stamp {
    return this.#stamp;
  }

  /** Reads the identity. A founder that has not taken part yet makes it, so a crash during the bootstrap changes nothing. */
  async open({ storeId, state }: OpenedLog): Promise<void> {
    if (this.#value !== undefined) return;
    const { id, disk, identityFile } = this.#options;
    this.#self = { id, storeId };
    const { configuration } = state.base;
    const isUnused = state.hardState.term === 0 && state.lastIndex === 0 && state.integrity === "ok";
    if (!isUnused || configuration === undefined || !includesReplica(membersOf(configuration), this.#self))
      return this.#set(await readIdentityFile(disk, identityFile, storeId));
    const identity = membersOf(configuration).length === 1 ? this.invent() : this.#derive(configuration);
    await writeIdentityFile(disk, identityFile, storeId, identity);
    this.#set(identity);
  }

  /** Makes an identity that no other group has, even if their random sources have the same seed. */
  invent(): string {
    const { clock, random } = this.#options;
    return this.#hash([this.#self, clock.wallMs(), [...random.bytes(16)]]);
  }

  /** Several founders agree without a message, because store ids are random and each founder is given all of them. */
  #derive({ voters, learners }: Configuration): string {
    return this.#hash([voters, learners].map((list) => list.map(({ id, storeId }) => `${id}/${storeId}`).toSorted()));
  }

  #hash(parts: readonly unknown[]): string {
    const text = JSON.stringify([[...this.#options.groupId], ...parts]);
    return createHash("sha256").update(text).digest("hex").slice(0, identityLength);
  }

  /** Takes an identity for good. Unless the disk fails, it is durable before anything that the replica acknowledges from now on. */
  take(identity: string): void {
    this.#set(identity);
    this.#save(identity);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRetry?.();
    this.#saveFailures.clear();
  }

  #set(identity: string | undefined): void {
    this.#value = identity;
    this.#stamp = stampOf(identity);
  }

  /** A failure does not hold the log up: without the file, the next start learns the identity again. */
  #save(identity: string): void {
    const { disk, identityFile, clock, electionTimeoutMs } = this.#options;
    const retry = (): void => {
      if (this.#isStopped) return;
      this.#cancelRetry = clock.schedule(retryTimeouts * electionTimeoutMs, () => this.#save(identity));
    };
    const save = async (): Promise<void> => {
      try {
        await writeIdentityFile(disk, identityFile, this.#self.storeId, identity);
        this.#saveFailures.clear();
      } catch (error) {
        this.#saveFailures.record(error);
        retry();
      }
    };
    this.#beforeNextWrite(save, retry);
  }
}
