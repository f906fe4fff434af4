import { existsSync } from "node:fs";
import { join } from "node:path";
import { isFabricError, type ObjectCatalog } from "@revoada/fabric";
import { type FaceWorkerContext, type KubernetesObject, refOf, retry, sleep } from "@revoada/workload";
import { taskMayRead } from "../acl/authorize.ts";
import type { Fields } from "../decode.ts";
import { stepLimit } from "../job/limits.ts";
import type { Template } from "../job/types.ts";
import { digest } from "../names.ts";
import { Mirror, type Query } from "../state/mirror.ts";
import type { Variable } from "../state/records.ts";
import { schemas } from "../state/tables.ts";
import { parseEnvironment } from "../template/environment.ts";
import { MissingDependency, renderTemplate, type TemplateSources } from "../template/render.ts";
import { toMs } from "../time.ts";
import type { Sandbox } from "./sandbox.ts";

/** A variable may be missing only because this node cannot decrypt it yet, which no change announces. */
const missingRetryMs = 30_000;
/** For all templates of a task together. A step also stands for 32 bytes of output. */
const maxSteps = 2_000_000;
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
  const shared = mirrors.get(objects) ?? {
    mirror: new Mirror({ objects, clock, logger, signal: stop.signal }, [
      "services",
      "sealedVariables",
      "policies",
      "bootstrap",
    ]),
    stop,
    users: 0,
  };
  mirrors.set(objects, shared);
  shared.users += 1;
  signal.addEventListener("abort", () => {
    shared.users -= 1;
    if (shared.users > 0) return;
    mirrors.delete(objects);
    shared.stop.abort();
  });
  return shared.mirror;
}

interface Output {
  readonly template: Template;
  readonly text: string;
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
    return this.#whenComplete(onMissing, (query) => {
      const outputs = this.#render(query);
      this.#changed = this.#awaitChange(query);
      return this.#write(outputs);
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
        this.#changed = this.#mirror.changed(query, this.#signal, missingRetryMs);
      }
    }
  }

  /** Decrypts the namespace's variables, as far as this node may, if the task might read them. */
  async #decrypt(query: Query): Promise<void> {
    const { agent, assignment } = this.#sandbox.context;
    // Not destructured: the compiler would take the key `Templates` for this class, and rename it.
    const { task } = this.#sandbox;
    const mightRead = ({ EmbeddedTmpl: text }: Template): boolean => text === "" || text.includes("nomadVar");
    if (task.Secrets === undefined && !task.Templates.some(mightRead)) return;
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
    await this.#mirror.changed(query, this.#signal);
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
    return query
      .all("sealedVariables")
      .flatMap((sealed) => decrypted.get(sealed) ?? [])
      .filter(taskMayRead(query, identity));
  }

  #isFinal({ Once, DestPath }: Template): boolean {
    return Once === true && Object.hasOwn(this.#digests, DestPath);
  }

  #render(query: Query): readonly Output[] {
    const sandbox = this.#sandbox;
    const {
      directory,
      assignment: { job },
    } = sandbox.context;
    const sources: TemplateSources = {
      env: sandbox.variables({}),
      nowMs: this.#nowMs,
      services: () => query.all("services").filter(({ Namespace }) => Namespace === job.Namespace),
      variables: () => this.#variables(query),
      file: (path) => directory.readText(sandbox.resolve(path)),
    };
    const spend = stepLimit(maxSteps, "rendering the task's templates");
    const outputs = sandbox.task.Templates.map((template) => {
      if (this.#isFinal(template)) return { template, text: template.Envvars ? sources.file(template.DestPath) : "" };
      const options = {
        left: template.LeftDelim,
        right: template.RightDelim,
        errorOnMissingKey: template.ErrMissingKey,
        spend,
      };
      return {
        template,
        text: renderTemplate(template.EmbeddedTmpl || sources.file(template.SourcePath), sources, options),
      };
    });
    sandbox.templateEnvironment = Object.fromEntries(
      outputs.flatMap(({ template, text }) => (template.Envvars ? parseEnvironment(text) : [])),
    );
    return outputs;
  }

  async #write(outputs: readonly Output[]): Promise<readonly Template[]> {
    const sandbox = this.#sandbox;
    const { directory } = sandbox.context;
    const changed = outputs.filter(
      ({ template, text }) => !this.#isFinal(template) && this.#digests[template.DestPath] !== digest(text),
    );
    // A reboot empties `secrets/`.
    const isMissing = ({ template }: Output): boolean =>
      !existsSync(join(directory.root, sandbox.resolve(template.DestPath)));
    for (const { template, text } of outputs.filter((output) => changed.includes(output) || isMissing(output))) {
      const owner = { uid: template.Uid ?? sandbox.owner?.uid ?? -1, gid: template.Gid ?? sandbox.owner?.gid ?? -1 };
      await directory.write(sandbox.resolve(template.DestPath), text, Number.parseInt(template.Perms, 8), owner);
      this.#digests[template.DestPath] = digest(text);
    }
    return changed.map(({ template }) => template);
  }
}
