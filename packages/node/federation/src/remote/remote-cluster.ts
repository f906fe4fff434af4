import {
  type AppliedResource,
  FabricError,
  type FaceReadOptions,
  isFabricError,
  type ObjectValue,
  parseRevision,
  type ResourceDocument,
  type ResourceFormat,
  type ResourceList,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { formatResourceRef, matchesSelector, type ResourceWatchEvent } from "@revoada/fabric/internal";
import { systemClock } from "@revoada/fabric/node";
import { parseResourceRef } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { sleep, sleepOrThrow } from "@revoada/utils";
import { StoppedApplyError, unlessMissing } from "../errors.ts";
import type { Member } from "../members.ts";
import { checkOptions } from "../options.ts";
import { ApiClient } from "./api-client.ts";
import { at, listAt, textAt } from "./json.ts";
import { pathOf, type ServedKind, ServedKinds, unsupported } from "./kinds.ts";
import { readKubeconfig } from "./kubeconfig.ts";

/** How to reach a cluster on other machines. */
export interface RemoteClusterOptions {
  /** The text that `revoada kubeconfig` prints. */
  readonly kubeconfig: string;
  /** Default: its current context. */
  readonly context?: string;
}

/** A member that is reached through its Kubernetes API. It connects on demand and needs no closing. Throws `FABRIC_INVALID_VALUE`. */
export function remoteCluster(options: RemoteClusterOptions): Member {
  checkOptions("remoteCluster", options, ["kubeconfig", "context"]);
  return new RemoteCluster(new ApiClient(readKubeconfig(options.kubeconfig, options.context)));
}

const fieldManager = "revoada-federation";
/** A body that came from a get has these, and they would make its apply conditional or invalid. */
const serverFields = new Set(["managedFields", "resourceVersion", "uid"]);
const pageItems = 250;
const pauseMs = 100;
const definitionAttempts = 50;

type Signal = AbortSignal | undefined;

class RemoteCluster implements Member {
  readonly #client: ApiClient;
  readonly #kinds: ServedKinds;
  readonly #clock = systemClock();

  constructor(client: ApiClient) {
    this.#client = client;
    this.#kinds = new ServedKinds(client);
  }

  async apply(...[input, { signal } = {}]: Parameters<Member["apply"]>): Promise<readonly AppliedResource[]> {
    checkOptions("apply", input, ["format", "body", "source", "ifRevision"]);
    const { format, body, source = `${format} body`, ifRevision } = input;
    const applied: AppliedResource[] = [];
    try {
      for (const document of defaultFormats().get(format).decode(body, source)) {
        // A kind is served a moment after its definition was written.
        const mayAppear = applied.some(({ ref }) => ref.kind === "CustomResourceDefinition");
        const kind = await this.#kindOf(document, mayAppear ? definitionAttempts : 1, signal);
        applied.push(await this.#write(kind, document, ifRevision, signal));
      }
    } catch (error) {
      throw applied.length > 0 && isFabricError(error) ? new StoppedApplyError(applied, error) : error;
    }
    return applied;
  }

  async get(ref: ResourceRef, { format, signal }: FaceReadOptions = {}): Promise<StoredResource> {
    return this.#atObject(ref, signal, async (kind, path) =>
      stored(kind, await this.#client.call(path, { signal }), format),
    );
  }

  async delete(...[ref, { ifRevision, signal } = {}]: Parameters<Member["delete"]>): Promise<void> {
    const body = {
      propagationPolicy: "Background",
      ...(ifRevision !== undefined && { preconditions: { resourceVersion: String(ifRevision) } }),
    };
    await this.#atObject(ref, signal, (_, path) =>
      this.#client.call(path, { write: { method: "DELETE", body }, signal }),
    );
  }

  async list(...[selector, options = {}]: Parameters<Member["list"]>): Promise<ResourceList> {
    const { format, limit = pageItems, next = "", signal } = options;
    const query = { limit: String(limit), continue: next };
    const page = await this.#withKind(selector, signal, async (kind) => {
      const list = await this.#client.call(pathOf(kind, selector.namespace), { query, signal });
      const items = listAt(list, "items").map((item) => stored(kind, item, format));
      const token = textAt(list, "metadata", "continue");
      return {
        revision: revisionOf(list),
        items: items.filter(({ ref }) => matchesSelector(selector, ref)),
        ...(token !== "" && { next: token }),
      };
    });
    if (page === undefined) throw notServed(selector);
    return page;
  }

  async *watch(
    ...[selector, options]: Parameters<Member["watch"]>
  ): AsyncGenerator<ResourceWatchEvent, void, undefined> {
    const { fromRevision, format, signal } = options;
    if (fromRevision === undefined)
      throw unsupported("watch a remote cluster through a federation, or give fromRevision");
    // Kubernetes starts after a version, and a face at it.
    let after = fromRevision - 1;
    try {
      const kind = await this.#kinds.find(selector, signal);
      if (kind === undefined) throw notServed(selector);
      while (!signal.aborted) {
        for await (const event of this.#client.watch(pathOf(kind, selector.namespace), String(after), signal)) {
          const type = at(event, "type");
          after = revisionOf(at(event, "object"));
          if (type === "BOOKMARK") continue;
          const resource = stored(kind, at(event, "object"), format);
          if (!matchesSelector(selector, resource.ref)) continue;
          if (type === "DELETED") yield { type: "deleted", ref: resource.ref, revision: resource.revision };
          else yield { type: type === "ADDED" ? "added" : "modified", ...resource };
        }
        await sleep(pauseMs, { clock: this.#clock, signal });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Undefined if the kind or the object does not exist. */
  async #withKind<Answer>(
    selector: ResourceSelector,
    signal: Signal,
    work: (kind: ServedKind) => Promise<Answer>,
  ): Promise<Answer | undefined> {
    const known = await this.#kinds.find(selector, signal);
    if (known === undefined) return undefined;
    const answer = await unlessMissing(work(known));
    if (answer !== undefined || !known.group.includes(".")) return answer;
    // The version of a custom kind may have been withdrawn since it was cached.
    const current = await this.#kinds.refresh(selector, signal);
    return current === undefined || JSON.stringify(current) === JSON.stringify(known) ? undefined : work(current);
  }

  async #atObject<Answer>(
    ref: ResourceRef,
    signal: Signal,
    work: (kind: ServedKind, path: string) => Promise<Answer>,
  ): Promise<Answer> {
    const { group = "", namespace, name } = ref;
    const answer = await this.#withKind({ group, kind: ref.kind }, signal, async (kind) =>
      kind.isNamespaced === (namespace !== undefined) ? work(kind, pathOf(kind, namespace, name)) : undefined,
    );
    if (answer === undefined)
      throw new FabricError("FACE_RESOURCE_NOT_FOUND", `${formatResourceRef(ref)} does not exist`);
    return answer;
  }

  async #kindOf({ ref, value }: ResourceDocument, attempts: number, signal: Signal): Promise<ServedKind> {
    const apiVersion = textAt(value, "apiVersion");
    if (apiVersion === "") throw unsupported(`${formatResourceRef(ref)} needs an apiVersion on a remote cluster`);
    for (let attempt = 1; ; attempt += 1) {
      const kind = await this.#kinds.find({ kind: ref.kind, apiVersion }, signal);
      if (kind !== undefined) return kind;
      if (attempt === attempts) throw notServed({ kind: ref.kind, group: apiVersion });
      await sleepOrThrow(pauseMs, { clock: this.#clock, signal });
    }
  }

  async #write(
    kind: ServedKind,
    { ref, value }: ResourceDocument,
    ifRevision: Revision | undefined,
    signal: Signal,
  ): Promise<AppliedResource> {
    const { namespace = "default", name } = ref;
    // The server would drop the namespace by which the resource was routed.
    if (!kind.isNamespaced && namespace !== "default")
      throw new FabricError("FORMAT_INVALID", `${formatResourceRef(ref)} is cluster-scoped: remove its namespace`);
    const path = pathOf(kind, namespace, name);
    const previous = await unlessMissing(this.#client.call(path, { signal }));
    const before = previous === undefined ? 0 : revisionOf(previous);
    if (ifRevision !== undefined && ifRevision !== before)
      throw new FabricError("FACE_CONFLICT", `${formatResourceRef(ref)} is at revision ${before}, not ${ifRevision}`);
    const own = Object.entries(at(value, "metadata") as ObjectValue).filter(([field]) => !serverFields.has(field));
    const metadata = { ...Object.fromEntries(own), ...(ifRevision ? { resourceVersion: String(ifRevision) } : {}) };
    const body = { ...(value as ObjectValue), metadata };
    const object = await (ifRevision === 0
      ? this.#client.call(pathOf(kind, namespace), {
          write: { method: "POST", body },
          query: { fieldManager, fieldValidation: "Strict" },
          signal,
        })
      : this.#client.call(path, { write: { method: "PATCH", body }, query: { fieldManager, force: "true" }, signal }));
    const revision = revisionOf(object);
    const change = revision === before ? "unchanged" : "updated";
    return { ref: refOf(kind, object), revision, outcome: before === 0 ? "created" : change };
  }
}

function notServed({ kind = "", group }: ResourceSelector): FabricError {
  return unsupported(`the Kubernetes API does not serve ${kind}${group ? ` in ${group}` : ""}`);
}

/** Revoada's resource versions are rising whole numbers below 2^53. */
function revisionOf(object: unknown): Revision {
  return parseRevision(Number(at(object, "metadata", "resourceVersion")), "metadata.resourceVersion");
}

function refOf({ group, kind }: ServedKind, object: unknown): ResourceRef {
  return parseResourceRef({
    group,
    kind,
    namespace: at(object, "metadata", "namespace"),
    name: at(object, "metadata", "name"),
  });
}

function stored(kind: ServedKind, object: unknown, format: ResourceFormat = "json"): StoredResource {
  const ref = refOf(kind, object);
  // The items of a list lack these two fields.
  const value = { apiVersion: kind.apiVersion, kind: kind.kind, ...(object as ObjectValue) };
  return { ref, revision: revisionOf(object), format, body: defaultFormats().get(format).encode([{ ref, value }]) };
}
