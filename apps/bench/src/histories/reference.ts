/**
 * Plays a history under Docker. Where Revoada is meant to differ, it does by hand what Docker leaves to its user, and names the difference.
 * It never looks at Revoada, so a fault there cannot pass for an intended difference.
 */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import { atMost } from "@revoada/harness";
import { type Difference, hasOtherDependencies, keptFiles, updatedBy } from "./differences.ts";
import type { Expectation, Files } from "./judge.ts";
import { configOf, type Project, type Role, type Store, storesOf } from "./project.ts";
import { type HeldDirectory, readFiles, roleOf, type Side } from "./side.ts";
import { type Step, wordsOf } from "./steps.ts";

const settleMs = 120_000;
/** How long nginx may need to resolve a name again. */
const resolveMs = 15_000;

interface Container {
  readonly Id: string;
  readonly State: string;
  readonly Labels: Readonly<Record<string, string>>;
}

export interface ReferenceOutcome {
  readonly expected: Expectation;
  readonly differences: ReadonlySet<Difference>;
  readonly hasSucceeded: boolean;
}

function serviceOf({ Labels }: Container): string | undefined {
  return Labels["com.docker.compose.service"];
}

export class Reference {
  readonly #side: Side;
  readonly #socket: string;
  readonly #signal: AbortSignal;
  /** What each directory had when the app left it, by inode. */
  readonly #abandoned = new Map<number, Files>();
  /** The configuration with which each service has last started. */
  readonly #loaded = new Map<Role, Project["configs"]>();
  #differences = new Set<Difference>();

  constructor(side: Side, socket: string, signal: AbortSignal) {
    this.#side = side;
    this.#socket = socket;
    this.#signal = signal;
  }

  /** The name in the file keeps Docker with its project when the directory is renamed. */
  edit(project: Project): void {
    this.#side.edit({ ...project, hasOwnName: true });
  }

  /** `project` has the step's edit. */
  async play(step: Step, project: Project, record: string): Promise<ReferenceOutcome> {
    const side = this.#side;
    this.#differences = new Set();
    const earlier = side.project;
    const earlierStores = new Map(side.stores);
    const wasRunning = side.look().running;
    if (!project.hasOwnName && project.names.directory !== earlier.names.directory) this.#differences.add("kept name");
    this.edit(project);
    const hasSucceeded = await this.#act(step, record);
    await this.#settle();
    this.#keepData(earlierStores);
    await this.#update(updatedBy(step.action, project), earlier);
    const answer = await this.#visit();
    const seen = side.look();
    side.accept(seen);
    if (step.action.type !== "crash") for (const run of seen.started) this.#loaded.set(roleOf(run), project.configs);
    const isMove = step.edit?.type === "rename" && ["directory", "volume", "bind"].includes(step.edit.subject);
    const needless = isMove && isDeepStrictEqual(step.action, { type: "up" }) ? wasRunning : [];
    return { expected: { ...seen, answer, needless }, differences: this.#differences, hasSucceeded };
  }

  async #act({ action }: Step, record: string): Promise<boolean> {
    const side = this.#side;
    const words = wordsOf(action, side.project, record);
    if (action.type === "crash") await this.#crash(action.role);
    if (action.type === "visit") await this.#visit(record);
    if (words === undefined) return true;
    const containers = await this.#containers();
    const names = side.project.roles.map((role) => side.project.names[role]);
    if (action.type === "up" && containers.some((container) => !names.includes(serviceOf(container) ?? ""))) {
      this.#differences.add("orphans");
      return (await side.compose([...words, "--remove-orphans"])).code === 0;
    }
    if (action.type === "cp" && !containers.some((container) => serviceOf(container) === side.project.names.app)) {
      this.#differences.add("cp while down");
      const [store = "volume"] = storesOf(side.project);
      writeFileSync(join(side.stores.get(store)?.path ?? "", record), record);
      return true;
    }
    return (await side.compose(words)).code === 0;
  }

  async #crash(role: Role): Promise<void> {
    const side = this.#side;
    const { project } = side;
    if (side.find(role) === undefined) return;
    const asLoaded = { ...project, configs: this.#loaded.get(role) ?? project.configs };
    side.edit(asLoaded);
    await side.crash(role);
    await this.#settle();
    if (side.find(role) !== undefined && configOf(asLoaded, role) !== configOf(project, role))
      this.#differences.add("unsent files");
    side.edit(project);
  }

  #keepData(earlierStores: ReadonlyMap<Store, HeldDirectory>): void {
    // The look finds the app's present directories.
    this.#side.look();
    for (const [store, now] of this.#side.stores) {
      const earlier = earlierStores.get(store);
      if (earlier === undefined || earlier.inode === now.inode) continue;
      const kept = readFiles(earlier.path);
      const found = readFiles(now.path);
      const files = keptFiles(kept, found, this.#abandoned.get(now.inode));
      this.#abandoned.set(earlier.inode, kept);
      if (!isDeepStrictEqual(files, found)) this.#differences.add("kept data");
      for (const [name, content] of Object.entries(files)) writeFileSync(join(now.path, name), content);
    }
  }

  /** Restarts those of `roles` that run with earlier files or dependencies. */
  async #update(roles: readonly Role[], earlier: Project): Promise<void> {
    const side = this.#side;
    for (const role of (["app", "worker", "front"] as const).filter((one) => roles.includes(one))) {
      const run = side.find(role)?.run;
      if (run === undefined || side.look().started.includes(run)) continue;
      if (!run.endsWith(`config=${configOf(side.project, role)}`)) this.#differences.add("applied files");
      else if (hasOtherDependencies(earlier, side.project, role)) this.#differences.add("applied order");
      else continue;
      await this.#restart(role);
    }
  }

  /** What the visitor gets, or would get if nginx had the app's present address. */
  async #visit(record?: string): Promise<string | undefined> {
    const side = this.#side;
    const app = side.find("app");
    if (app === undefined || side.find("front") === undefined) return side.visit(record);
    const patienceMs = side.project.proxy === "plain" ? 0 : resolveMs;
    let answer: string | undefined;
    const isAnswered = async (): Promise<boolean> => Boolean((answer = await side.visit(record)));
    await atMost(isAnswered, { withinMs: patienceMs, intervalMs: 300, signal: this.#signal });
    if (answer !== undefined || side.project.proxy !== "plain") return answer;
    this.#differences.add("kept address");
    return side.askApp(app, record);
  }

  async #restart(role: Role): Promise<void> {
    const name = this.#side.project.names[role];
    const container = (await this.#containers()).find((one) => serviceOf(one) === name);
    await this.#call("POST", `/containers/${container?.Id}/restart`);
    await this.#settle();
  }

  /** Waits until each container has ended or is ready. */
  async #settle(): Promise<void> {
    const isSettled = async (): Promise<boolean> => {
      const active = (await this.#containers()).filter(({ State }) => ["running", "restarting"].includes(State));
      return active.length === this.#side.processes().length;
    };
    if (!(await atMost(isSettled, { withinMs: settleMs, intervalMs: 300, signal: this.#signal })))
      throw new Error(`Docker has not come to rest: ${JSON.stringify(this.#side.look())}`);
  }

  async #containers(): Promise<readonly Container[]> {
    const filters = JSON.stringify({ label: [`com.docker.compose.project=${this.#side.project.id}`] });
    return JSON.parse(await this.#call("GET", `/containers/json?all=1&filters=${encodeURIComponent(filters)}`));
  }

  async #call(method: string, path: string): Promise<string> {
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(settleMs)]);
    const call = request({ socketPath: this.#socket, method, path, signal, agent: false }).end();
    const [response] = (await once(call, "response")) as [IncomingMessage];
    const body = await text(response);
    if ((response.statusCode ?? 0) >= 300) throw new Error(`dockerd answered ${method} ${path} with ${body}`);
    return body;
  }
}
