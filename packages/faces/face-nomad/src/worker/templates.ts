import { existsSync } from "node:fs";
import { join } from "node:path";
import { isFabricError, type ObjectCatalog } from "@revoada/fabric";
import { TaskThread } from "@revoada/fabric/node";
import { spend } from "@revoada/format";
import { ifBrief } from "@revoada/format/internal";
import { retry, sleep } from "@revoada/utils";
import type { FaceWorkerContext } from "@revoada/workload/internal/controller";
import { refOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { taskMayRead } from "../acl/authorize.ts";
import type { Fields } from "../decode.ts";
import type { Template } from "../job/types.ts";
import { Mirror, type Query } from "../state/mirror.ts";
import type { Variable } from "../state/records.ts";
import { schemas } from "../state/tables.ts";
import { MissingDependency, type TemplateSources } from "../template/render.ts";
import { toMs } from "../time.ts";
import { type Output, renderAll, type Rendered, type renderSnapshot } from "./render-templates.ts";
import type { Sandbox } from "./sandbox.ts";

/** A variable may be missing only because this node cannot decrypt it yet, which no change announces. */
const missingRetryMs = 30_000;
const maxSecretItems = 10_000;
const decrypted = new WeakMap<KubernetesObject, Variable>();
const mirrors = new WeakMap<
  ObjectCatalog,
  { readonly mirror: Mirror; readonly stop: AbortController; users: number }
>();

/** The templates of a node share one mirror, which stops with the last of them. */
function sharedMirror({ objects, clock, logger }: FaceWorkerContext, signal: AbortSignal): Mirror {
  signal.throwIfAborted();
  const stop = new AbortController();
  const shared = mirrors.getOrInsertComputed(objects, () => ({
    mirror: new Mirror({ objects, clock, logger, signal: stop.signal }, [
      "services",
      "sealedVariables",
      "policies",
      "bootstrap",
    ]),
    stop,
    users: 0,
  }));
  shared.users += 1;
  signal.addEventListener("abort", () => {
    shared.users -= 1;
    if (shared.users > 0) return;
    mirrors.delete(objects);
    shared.stop.abort();
  });
  return shared.mirror;
}

const thread = new TaskThread<{ renderSnapshot: typeof renderSnapshot }>("./render-templates", import.meta.url, {
  timeoutMs: 20_000,
});

function mightCall(templates: readonly Template[], name: string): boolean {
  return templates.some(({ EmbeddedTmpl: text }) => text === "" || text.includes(name));
}

/** Each lookup of a template goes through all rows. */
function charged<Row>(rows: readonly Row[]): readonly Row[] {
  spend(10 * rows.length);
  return rows;
}

/** Renders the templates of a task, and again when a service or variable that they read changes. */
export class Templates {
  readonly #sandbox: Sandbox;
  readonly #signal: AbortSignal;
  readonly #mirror: Mirror;
  readonly #digests: Record<string, string>;
  /** Fixed, so that a template with a timestamp does not change at every rendering. */
  readonly #nowMs: number;
  #changed: Promise<void> = Promise.resolve();

  /** `digests`: of the content last written to each destination; updated in place. */
  constructor(sandbox: Sandbox, digests: Record<string, string>, signal: AbortSignal) {
    this.#sandbox = sandbox;
    this.#signal = signal;
    this.#digests = digests;
    this.#mirror = sharedMirror(sandbox.context.agent, signal);
    this.#nowMs = toMs(sandbox.context.assignment.allocation.CreateTime);
  }

  /** Renders for the first time or after the next change, once nothing is missing. Returns the templates whose output changed. */
  next(onMissing: (dependency: string) => void): Promise<readonly Template[]> {
    return this.#whenComplete(onMissing, async (query) => {
      const templates = this.#sandbox.task.Templates;
      const { outputs, environment } = await this.#render(templates, query);
      this.#signal.throwIfAborted();
      this.#sandbox.templateEnvironment = environment;
      this.#changed = this.#awaitChange(query);
      return this.#write(templates, outputs);
    });
  }

  /** The items of the task's `secret` blocks by `secret.NAME.KEY`, once all their variables exist. */
  secrets(onMissing: (dependency: string) => void): Promise<Fields<string>> {
    return this.#whenComplete(onMissing, async (query) => {
      const variables = new Map(this.#variables(query).map(({ Path, Items }) => [Path, Items]));
      const entries: (readonly [string, string])[] = [];
      for (const { Name, Path } of this.#sandbox.task.Secrets ?? []) {
        const items = variables.get(Path);
        if (items === undefined) throw new MissingDependency(`nomad.var.block(${Path})`);
        for (const [key, value] of Object.entries(items)) entries.push([`secret.${Name}.${key}`, value]);
        if (entries.length > maxSecretItems) throw new Error(`the secrets have more than ${maxSecretItems} items`);
      }
      return Object.fromEntries(entries);
    });
  }

  async #whenComplete<Result>(
    onMissing: (dependency: string) => void,
    read: (query: Query) => Promise<Result>,
  ): Promise<Result> {
    await this.#mirror.synced();
    for (;;) {
      await this.#changed;
      const variables = this.#mirror.query();
      await retry("failed to read variables", { ...this.#sandbox.context.agent, signal: this.#signal }, () =>
        this.#decrypt(variables),
      );
      this.#signal.throwIfAborted();
      if (variables.isStale()) continue;
      const query = this.#mirror.query();
      try {
        return await read(query);
      } catch (error) {
        if (!(error instanceof MissingDependency)) throw error;
        onMissing(error.message);
        if (!query.isStale()) this.#changed = this.#mirror.changed(query, this.#signal, missingRetryMs);
      }
    }
  }

  /** Decrypts the namespace's variables, as far as this node may, if the task might read them. */
  async #decrypt(query: Query): Promise<void> {
    const { agent, assignment } = this.#sandbox.context;
    // Not destructured: the compiler would take the key `Templates` for this class, and rename it.
    const { task } = this.#sandbox;
    if (task.Secrets === undefined && !mightCall(task.Templates, "nomadVar")) return;
    for (const sealed of query.all("sealedVariables")) {
      if (sealed.metadata.namespace !== assignment.job.Namespace || decrypted.has(sealed)) continue;
      try {
        const object = await agent.objects.get(refOf(sealed), { signal: this.#signal });
        if (object !== undefined) decrypted.set(sealed, schemas.variables.decode(object));
      } catch (error) {
        if (isFabricError(error) && error.code !== "ACCESS_SECRET_UNREADABLE") throw error;
      }
    }
  }

  async #awaitChange(query: Query): Promise<void> {
    const waitNs = Math.max(...this.#sandbox.task.Templates.map(({ Wait }) => Wait?.Min ?? 0));
    // The change may have come while the thread was rendering.
    if (!query.isStale()) await this.#mirror.changed(query, this.#signal);
    await sleep(toMs(waitNs), { clock: this.#sandbox.context.agent.clock, signal: this.#signal });
  }

  /** The variables that the task may read. */
  #variables(query: Query): readonly Variable[] {
    const { job, group } = this.#sandbox.context.assignment;
    const identity = {
      Namespace: job.Namespace,
      JobID: job.ParentID || job.ID,
      Group: group.Name,
      Task: this.#sandbox.task.Name,
    };
    return charged(query.all("sealedVariables"))
      .flatMap((sealed) => decrypted.get(sealed) ?? [])
      .filter(taskMayRead(query, identity));
  }

  #isFinal({ Once, DestPath }: Template): boolean {
    return Once === true && Object.hasOwn(this.#digests, DestPath);
  }

  /** Costly templates are rendered in a thread, because the agent shares its own with consensus. */
  async #render(templates: readonly Template[], query: Query): Promise<Rendered> {
    const sandbox = this.#sandbox;
    const { directory, assignment } = sandbox.context;
    const { job } = assignment;
    const sources: TemplateSources = {
      env: sandbox.variables({}),
      nowMs: this.#nowMs,
      services: () => charged(query.all("services")).filter(({ Namespace }) => Namespace === job.Namespace),
      variables: () => this.#variables(query),
      file: (path) => directory.readText(sandbox.resolve(path)),
    };
    const pending = templates.map((template) => ({ ...template, isFinal: this.#isFinal(template) }));
    const rendered =
      ifBrief(() => renderAll(pending, sources)) ??
      (await thread.run("renderSnapshot", pending, {
        env: sources.env,
        nowMs: sources.nowMs,
        services: mightCall(templates, "nomadService") ? sources.services() : [],
        variables: mightCall(templates, "nomadVar") ? sources.variables() : [],
        directory: directory.root,
        paths: sandbox.paths(),
      }));
    if ("missing" in rendered) throw new MissingDependency(rendered.missing);
    return rendered;
  }

  async #write(templates: readonly Template[], outputs: readonly Output[]): Promise<readonly Template[]> {
    const sandbox = this.#sandbox;
    const { directory } = sandbox.context;
    const user = await sandbox.owner();
    const changed = new Set(
      templates.filter(
        (template, index) => !this.#isFinal(template) && this.#digests[template.DestPath] !== outputs[index]?.digest,
      ),
    );
    for (const [index, template] of templates.entries()) {
      const path = sandbox.resolve(template.DestPath);
      // A reboot empties `secrets/`.
      if (!changed.has(template) && existsSync(join(directory.root, path))) continue;
      const { text, digest } = outputs[index] as Output;
      const owner = { uid: template.Uid ?? user?.uid ?? -1, gid: template.Gid ?? user?.gid ?? -1 };
      await directory.write(path, text, Number.parseInt(template.Perms, 8), owner);
      this.#digests[template.DestPath] = digest;
    }
    return [...changed];
  }
}
