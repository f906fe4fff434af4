import { eventually } from "@revoada/harness";
import { type AppState, Visitor } from "@revoada/harness/machines";

const user = "owner";
const password = "made-up-for-the-test";
const pageSize = 50;

/** What an upload of this record has. */
const contentOf = (record: number | string): string => `the content of upload ${record};`;

/** A visitor of the real Gitea. A record is an upload to its package registry: a row in PostgreSQL, and a file in the other volume. */
export class GiteaVisitor extends Visitor {
  /** The words that log a request in, once Gitea is installed. */
  login: readonly string[] = [];

  /** Sends the form that a new Gitea shows, with the settings that it proposes, and an account. */
  async install(): Promise<void> {
    const page = await this.curl(this.url);
    const proposed = page.matchAll(
      /<input [^>]*name="(db_\w+|ssl_mode|\w+_path|run_user|domain|http_port|app_\w+)"[^>]* value="([^"]*)"/g,
    );
    const form = new URLSearchParams({
      ...Object.fromEntries(Array.from(proposed, ([, name, value]) => [name, value])),
      db_name: "gitea",
      ssl_mode: "disable",
      offline_mode: "on",
      admin_name: user,
      admin_email: "owner@example.org",
      admin_passwd: password,
      admin_confirm_passwd: password,
    });
    const answer = await this.curl(this.url, "--max-time", "60", "--data", form.toString());
    const refusal = /flash-error[^]*?<p>([^]*?)<\/p>/.exec(answer)?.[1];
    if (refusal !== undefined) throw new Error(`Gitea refuses its form: ${refusal}`);
    // It restarts its server after the answer.
    await eventually(() => this.curl(`${this.url}/api/v1/version`));
    const request = ["--user", `${user}:${password}`, "--json", JSON.stringify({ name: "visitor", scopes: ["all"] })];
    const { sha1: token } = JSON.parse(await this.curl(`${this.url}/api/v1/users/${user}/tokens`, ...request));
    this.login = ["--header", `Authorization: token ${token}`];
  }

  /** Rejects if Gitea lists an upload that it cannot serve, or serves with other bytes. */
  override async read(): Promise<AppState> {
    const { version } = JSON.parse(await this.curl(`${this.url}/api/v1/version`));
    const records: number[] = [];
    for (let page = 1; records.length === pageSize * (page - 1); page += 1) {
      const list = await this.curl(
        `${this.url}/api/v1/packages/${user}?q=records&limit=${pageSize}&page=${page}`,
        ...this.login,
      );
      records.push(...JSON.parse(list).map((one: { version: string }) => Number(one.version)));
    }
    const contents = records.length === 0 ? "" : await this.curl("--fail-early", this.urlOf(`{${records.join()}}`));
    if (contents !== records.map(contentOf).join("")) throw new Error(`uploads have other bytes: ${contents}`);
    return { version, records: records.toSorted((one, other) => one - other) };
  }

  urlOf(record: number | string, name = "records"): string {
    return `${this.url}/api/packages/${user}/generic/${name}/${record}/file`;
  }

  protected override async store(record: number): Promise<void> {
    await this.curl(this.urlOf(record), ...this.login, "--request", "PUT", "--json", contentOf(record));
  }
}
