/** An account in lego's folder. The catalog has it in a neutral form, since masters may have different versions of lego. */
import { createPrivateKey } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { textAt } from "../objects/values.ts";
import type { Settings } from "../settings.ts";

export interface Account {
  readonly url: string;
  /** PEM. */
  readonly key: string;
}

export class AccountFiles {
  readonly #major: 4 | 5;
  readonly #email: string;
  readonly #record: string;
  readonly #key: string;

  constructor(directory: string, major: 4 | 5, { server, email }: Settings) {
    const folder = join(directory, "accounts", new URL(server).host.replaceAll(":", "_"), email);
    this.#major = major;
    this.#email = email;
    this.#record = join(folder, "account.json");
    this.#key = join(folder, major === 4 ? "keys" : "", `${email}.key`);
  }

  async write({ url, key }: Account): Promise<void> {
    const registration =
      this.#major === 4 ? { body: { status: "valid" }, uri: url } : { status: "valid", accountURL: url };
    await mkdir(dirname(this.#key), { recursive: true });
    await writeFile(this.#key, key, { mode: 0o600 });
    await writeFile(this.#record, JSON.stringify({ email: this.#email, registration }));
  }

  /** Undefined unless it is registered. */
  async read(): Promise<Account | undefined> {
    const text = await readFile(this.#record, "utf8").catch(unlessMissing);
    const url = textAt(JSON.parse(text || "{}"), "registration", this.#major === 4 ? "uri" : "accountURL");
    if (url === "") return undefined;
    const key = createPrivateKey(await readFile(this.#key));
    // lego 4.9 cannot read PKCS #8.
    return {
      url,
      key: key.export({ format: "pem", type: key.asymmetricKeyType === "ec" ? "sec1" : "pkcs1" }),
    };
  }
}
