import { type RecordHost, type RecordOptions, type ServiceRecord, transact } from "./record.ts";

/** Well within the limits of a transaction. */
const batchSize = 32;

/** Writes records below `folder` by name, in order, whatever is stored. Undefined deletes one. Only each batch is written all or none. */
export async function writeInBatches<Value>(
  host: RecordHost,
  folder: ServiceRecord<Value>,
  entries: readonly (readonly [name: string, value: NoInfer<Value> | undefined])[],
  options?: RecordOptions,
): Promise<void> {
  for (let first = 0; first < entries.length; first += batchSize) {
    const batch = entries.slice(first, first + batchSize);
    await transact(
      host,
      (transaction) => {
        for (const [name, value] of batch) transaction.set(folder.at(name), value);
      },
      options,
    );
  }
}
