// Fills a store up to the file size limit and prints one line per event.
import { writeSync } from "node:fs";
import { fileStore } from "@revoada/catalog/file";

const store = await fileStore({ directory: process.argv[2] as string, flushBytes: 1_000_000_000 });
const say = (line: string): void => void writeSync(1, `${line}\n`);

for (let round = 0; ; round++) {
  store.transact((transaction) => {
    for (let index = 0; index < 100; index++) {
      transaction.put("rows", Buffer.from(`${round}/${index}`), new Uint8Array(1_000).fill(round));
    }
  });
  try {
    await store.flush();
    say(`flushed ${round}`);
  } catch (error) {
    const { code, retryable } = error as { code: string; retryable: boolean };
    say(`failed ${code} ${retryable}`);
    say(`readable ${[...store.range("rows")].length}`);
    store.transact((transaction) => transaction.put("late", Buffer.from("k"), Buffer.from("v")));
    say("transact taken");
    const again = await store.flush().then(
      () => "flushed",
      (reason: { code: string }) => reason.code,
    );
    say(`again ${again}`);
    await store.close().catch(() => undefined);
    break;
  }
}
