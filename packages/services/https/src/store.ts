/** The reads and writes of the service's records. */
import { hash } from "node:crypto";
import type { Fence } from "@revoada/fabric";
import { type RecordHost, type RecordOptions, type ServiceRecord, transact } from "@revoada/service-kit";
import { writeInBatches } from "@revoada/service-kit/internal";
import { type Advice, type Claim, type History, historyId } from "./core/facts.ts";
import { withRetry } from "./core/history.ts";
import type { Account } from "./lego/account-files.ts";
import {
  accountRecords,
  adviceRecords,
  claimRecords,
  historyRecords,
  settingsRecord,
  variablesRecord,
} from "./records.ts";
import type { Settings, Variables } from "./settings.ts";

const accountName = ({ server, email }: Settings): string => hash("sha256", `${server} ${email}`);
const historyName = (history: History): string => hash("sha256", historyId(history));
const adviceName = ({ certificate }: Advice): string => hash("sha256", certificate);

export class Store {
  readonly #host: RecordHost;
  readonly #options: RecordOptions;

  constructor(host: RecordHost, fence?: Fence) {
    this.#host = host;
    this.#options = { fence };
  }

  async variables(): Promise<Variables> {
    return (await variablesRecord.get(this.#host)) ?? {};
  }

  account(settings: Settings): Promise<Account | undefined> {
    return accountRecords.at(accountName(settings)).get(this.#host);
  }

  claims(): Promise<readonly Claim[]> {
    return this.#list(claimRecords);
  }

  histories(): Promise<readonly History[]> {
    return this.#list(historyRecords);
  }

  advice(): Promise<readonly Advice[]> {
    return this.#list(adviceRecords);
  }

  enable(settings: Settings, variables: Variables, account: Account): Promise<void> {
    return transact(this.#host, (transaction) => {
      transaction.set(settingsRecord, settings);
      transaction.set(variablesRecord, variables);
      transaction.set(accountRecords.at(accountName(settings)), account);
    });
  }

  /** Accounts, claims and histories stay, for the next `enable`. */
  disable(): Promise<void> {
    return transact(this.#host, (transaction) => {
      transaction.set(settingsRecord, undefined);
      transaction.set(variablesRecord, undefined);
    });
  }

  putAccount(settings: Settings, account: Account): Promise<void> {
    return writeInBatches(this.#host, accountRecords, [[accountName(settings), account]], this.#options);
  }

  putHistory(history: History): Promise<void> {
    return writeInBatches(this.#host, historyRecords, [[historyName(history), history]], this.#options);
  }

  removeHistories(histories: readonly History[]): Promise<void> {
    const removals = histories.map((history) => [historyName(history), undefined] as const);
    return writeInBatches(this.#host, historyRecords, removals, this.#options);
  }

  putAdvice(advice: Advice): Promise<void> {
    return writeInBatches(this.#host, adviceRecords, [[adviceName(advice), advice]], this.#options);
  }

  removeAdvice(advice: readonly Advice[]): Promise<void> {
    const removals = advice.map((one) => [adviceName(one), undefined] as const);
    return writeInBatches(this.#host, adviceRecords, removals, this.#options);
  }

  /** Lets the next attempt begin now. Writes nothing if one has begun or ended meanwhile. */
  async endBackOff(history: History): Promise<void> {
    const record = historyRecords.at(historyName(history));
    const seen = await record.read(this.#host);
    if (seen === undefined) return;
    await transact(this.#host, async (transaction) => {
      const stored = await transaction.read(record);
      if (stored?.revision === seen.revision) transaction.set(record, withRetry(seen.value));
    });
  }

  /** Unchanged claims must be the same objects in both lists. */
  replaceClaims(stored: readonly Claim[], next: readonly Claim[]): Promise<void> {
    const unchanged = new Set(stored);
    const hosts = new Set(next.map(({ host }) => host));
    const removals = stored.filter(({ host }) => !hosts.has(host)).map(({ host }) => [host, undefined] as const);
    const puts = next.filter((claim) => !unchanged.has(claim)).map((claim) => [claim.host, claim] as const);
    return writeInBatches(this.#host, claimRecords, [...removals, ...puts], this.#options);
  }

  /** As new as the caller's last linearizable read. */
  async #list<Value>(folder: ServiceRecord<Value>): Promise<readonly Value[]> {
    return [...(await folder.list(this.#host, { consistency: "stale" })).values()];
  }
}
