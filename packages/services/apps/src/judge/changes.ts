/** Which updates can explain an app's fault. */
import type { AppFault } from "@revoada/fabric";
import { latestChangeMs } from "../survey/part.ts";
import type { Survey, Surveyed } from "../survey/survey.ts";

/** An app may go on answering for a while without its database. */
const laggingMs = 60_000;

export class Changes {
  readonly #byNamespace: ReadonlyMap<string, number>;
  /** Of the programs that are starting now, such as a database that several apps share. */
  readonly #ofUnready: number;
  /** Of the programs behind load balancers, as an ingress controller is. */
  readonly #ofPublished: number;

  constructor({ apps }: Survey) {
    const all = [...apps.values()];
    const parts = all.flatMap((app) => app.parts);
    const groups = Map.groupBy(parts, ({ program }) => program.namespace);
    this.#byNamespace = new Map(Array.from(groups, ([namespace, own]) => [namespace, latestChangeMs(own)]));
    this.#ofUnready =
      latestChangeMs(parts.filter(({ state, trouble }) => state === "unready" && trouble?.type !== "error")) +
      laggingMs;
    this.#ofPublished = latestChangeMs(all.flatMap((app) => (app.published.length > 0 ? app.parts : [])));
  }

  /** When a pod that the app may depend on was last created, or asked to stop. */
  latestMs({ parts }: Surveyed, { link }: AppFault): number {
    const near = parts.map(({ program }) => this.#byNamespace.get(program.namespace) ?? 0);
    return Math.max(...near, this.#ofUnready, link === "proxy" || link === "address" ? this.#ofPublished : 0);
  }
}
