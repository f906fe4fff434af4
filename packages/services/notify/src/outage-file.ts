import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectories } from "@revoada/fabric/node";
import { validate } from "@revoada/service-kit";
import { ignore } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { type Outage, outageSchema } from "./calls.ts";

/** Carries an outage over a restart. It holds no secret. */
export interface OutageFile {
  read(): Promise<Outage | undefined>;
  write(outage: Outage | undefined): Promise<void>;
}

export function outageFile(folder: string): OutageFile {
  const path = join(folder, "outage.json");
  return {
    read: () =>
      readFile(path, "utf8")
        .then((text) => validate(outageSchema, JSON.parse(text), "outage"))
        .catch(ignore("without the file, an outage is at worst reported twice")),
    async write(outage) {
      if (outage === undefined) return rm(path, { force: true });
      await makeDirectories(folder);
      await writeDurably(path, [Buffer.from(JSON.stringify({ version: 1, ...outage }))], { mode: 0o600 });
    },
  };
}
