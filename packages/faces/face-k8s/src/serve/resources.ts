import type { ClusterAccess, ResourceRef, Revision } from "@revoada/fabric";
import type { Authenticator, Authorizer } from "@revoada/workload/internal/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import type { Admission } from "../admission/admission.ts";
import { negotiate } from "../api/accept.ts";
import { jsonPatch, mergePatch } from "../api/patch-json.ts";
import { invalid } from "../api/field-error.ts";
import { at, type Json, type KubeObject, textAt } from "../api/object.ts";
import { deleteOptions, listOptions, writeOptions, type WriteOptions, type WriteOptionsKind } from "../api/options.ts";
import type { ResourceRequest } from "../api/request-info.ts";
import { parseVersion } from "../api/resource-version.ts";
import {
  badRequest,
  conflict,
  invalidObject,
  methodNotAllowed,
  notFound,
  noSuchResource,
  StatusError,
  unsupportedMediaType,
} from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import { hasSubresource, type Kind, resourceName } from "../kinds/kind.ts";
import type { Freshness, Store } from "../store/store.ts";
import { checkDepth, parseText } from "../write/body.ts";
import { serverSideApply, strategicMerge } from "../write/kind-schemas.ts";
import { fenceOf } from "../write/project-fence.ts";
import type { ObjectReader } from "../write/read-object.ts";
import type { WriteTarget } from "../write/target.ts";
import type { Writer, Written } from "../write/writer.ts";
import type { Lister } from "./list.ts";
import { ListWriter } from "./list-writer.ts";
import { Presentation } from "./presentation.ts";
import { Selection } from "./selection.ts";
import type { Watcher } from "./watch.ts";

export interface ResourceCall {
  readonly exchange: Exchange;
  readonly info: ResourceRequest;
  readonly kind: Kind;
  /** Accepts the objects that the user must not find. */
  readonly hides?: (object: KubeObject) => boolean;
}

export interface ResourceDependencies {
  readonly store: Store;
  readonly writer: Writer;
  readonly admission: Admission;
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
  readonly access: Pick<ClusterAccess, "issueToken">;
  readonly reader: ObjectReader;
  readonly lister: Lister;
  readonly watcher: Watcher;
  readonly nowMs: () => number;
}

/** The concurrency of deletecollection. */
const deletionsAtOnce = 32;

const patchTypes = {
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
  strategic: "application/strategic-merge-patch+json",
  apply: "application/apply-patch+yaml",
} as const;

type PatchType = keyof typeof patchTypes;

export function targetOf({ exchange, info, kind }: ResourceCall): WriteTarget {
  const { namespace, name, subresource } = info;
  return {
    kind,
    namespace: kind.isNamespaced ? namespace : "",
    name,
    subresource,
    user: exchange.user,
    budget: exchange.budget,
    signal: exchange.signal,
    fence: fenceOf(exchange.query),
    warn: (text) => exchange.warn(text),
    annotate: (key, value) => exchange.annotate(key, value),
  };
}

export function writeOptionsOf({ exchange }: ResourceCall, kind: WriteOptionsKind, isApply = false): WriteOptions {
  const options = writeOptions(exchange.query, kind, { userAgent: exchange.header("user-agent") ?? "", isApply });
  exchange.isDryRun = options.isDryRun;
  return options;
}

/** Refuses a patch with another uid. */
function checkSameObject(kind: Kind, next: Json, current: KubeObject | undefined): void {
  const uid = textAt(next, "metadata", "uid");
  const name = textAt(next, "metadata", "name");
  if (uid === "" || uid === current?.metadata.uid) return;
  if (current !== undefined)
    throw invalidObject(kind.group, kind.kind, name, [invalid("metadata.uid", uid, "field is immutable")]);
  const text = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
  throw conflict(resourceName(kind), name, text);
}

/** The generic handlers for all kinds. */
export class Resources {
  readonly #dependencies: ResourceDependencies;

  constructor(parts: ResourceDependencies) {
    this.#dependencies = parts;
  }

  /** Handles collections, objects, and subresources whose body is the whole object. */
  async serve(call: ResourceCall): Promise<void> {
    const { exchange, info } = call;
    const { method } = exchange;
    if (info.isItem) {
      if (method === "GET" || method === "HEAD") return info.verb === "watch" ? this.#list(call) : this.#get(call);
      if (method === "PUT") return this.#replace(call);
      if (method === "PATCH") return this.#patch(call);
      if (method === "DELETE" && info.subresource === "") return this.#delete(call);
      throw methodNotAllowed();
    }
    if (method === "GET" || method === "HEAD") return this.#list(call);
    if (call.kind.isNamespaced && info.namespace === "") throw methodNotAllowed();
    if (method === "POST") return this.#create(call);
    if (method === "DELETE") return this.#deleteAll(call);
    throw methodNotAllowed();
  }

  #presentation({ exchange, kind }: ResourceCall): Presentation {
    return new Presentation(kind, negotiate(exchange.header("accept")), exchange.query, this.#dependencies.nowMs);
  }

  #respond(call: ResourceCall, presentation: Presentation, { object, isNew }: Written): void {
    call.exchange.subject = object.metadata;
    call.exchange.send(isNew ? 201 : 200, presentation.single(object), presentation.format);
  }

  async #get(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    const presentation = this.#presentation(call);
    const version = exchange.query.get("resourceVersion") ?? "";
    const { revision } = parseVersion(version === "" ? "0" : version);
    const freshness: Freshness = version === "" ? "newest" : revision === 0 ? "any" : { notBefore: revision };
    const found = await this.#dependencies.store.get(kind, info.namespace, info.name, {
      freshness,
      signal: exchange.signal,
    });
    if (found === undefined) throw notFound(resourceName(kind), info.name);
    exchange.subject = found.object.metadata;
    exchange.send(200, presentation.single(found.object), presentation.format);
  }

  async #list(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    const { lister, watcher } = this.#dependencies;
    const presentation = this.#presentation(call);
    const isWatch = info.verb === "watch";
    const options = listOptions(exchange.query, isWatch);
    const path = { namespace: kind.isNamespaced ? info.namespace : "", name: info.isItem ? info.name : "" };
    const selection = new Selection(kind, path, options, call.hides);
    if (isWatch) await watcher.watch(exchange, kind, selection, options, presentation);
    else await lister.list(exchange, kind, selection, options, presentation);
  }

  async #create(call: ResourceCall): Promise<void> {
    const presentation = this.#presentation(call);
    const options = writeOptionsOf(call, "CreateOptions");
    const object = await this.#dependencies.reader.object(call.exchange, call.kind, options.fieldValidation);
    call.exchange.subject = { name: object.metadata.name };
    this.#respond(call, presentation, await this.#dependencies.writer.create(targetOf(call), object, options));
  }

  async #replace(call: ResourceCall): Promise<void> {
    const presentation = this.#presentation(call);
    const options = writeOptionsOf(call, "UpdateOptions");
    const object = await this.#dependencies.reader.object(call.exchange, call.kind, options.fieldValidation);
    this.#respond(call, presentation, await this.#dependencies.writer.put(targetOf(call), object, options));
  }

  async #patch(call: ResourceCall): Promise<void> {
    const { exchange, kind } = call;
    const type = patchType(exchange, kind);
    const presentation = this.#presentation(call);
    const bytes = await this.#dependencies.reader.bytes(exchange);
    const options = writeOptionsOf(call, "PatchOptions", type === "apply");
    const { value: patch, duplicates } = exchange.budget.run(() =>
      parseText(bytes, type === "apply" ? "either" : "json"),
    );
    const { writer, reader } = this.#dependencies;
    if (type === "apply" && duplicates.length > 0 && options.fieldValidation === "Strict")
      throw badRequest(`error strict decoding YAML: ${duplicates.join(", ")}`);
    if (type === "apply" && options.fieldValidation === "Warn") for (const text of duplicates) exchange.warn(text);
    const written =
      type === "apply"
        ? await this.#apply(call, patch, options)
        : await writer.update(
            targetOf(call),
            (current) => {
              const next = this.#patched(kind, type, current, patch);
              checkDepth(next);
              checkSameObject(kind, next, current);
              return reader.shaped(exchange, kind, next, {
                validation: options.fieldValidation,
                duplicates,
                patched: true,
              });
            },
            options,
          );
    this.#respond(call, presentation, written);
  }

  #patched(kind: Kind, type: Exclude<PatchType, "apply">, current: KubeObject, patch: unknown): Json {
    if (type === "json") return jsonPatch(current, patch) as Json;
    if (typeof patch !== "object" || patch === null || Array.isArray(patch))
      throw badRequest(
        "error decoding patch: json: cannot unmarshal the patch into Go value of type map[string]interface {}",
      );
    return type === "merge" ? (mergePatch(current, patch) as Json) : strategicMerge(kind, current, patch);
  }

  async #apply(call: ResourceCall, patch: unknown, options: WriteOptions): Promise<Written> {
    const { kind, info } = call;
    const { writer, nowMs } = this.#dependencies;
    const given = patch as Json;
    if (typeof given !== "object" || given === null || given["apiVersion"] === undefined || given["kind"] === undefined)
      throw badRequest("error decoding YAML: Object 'Kind' is missing in the patch");
    if (Array.isArray(at(given, "metadata", "managedFields"))) throw badRequest("metadata.managedFields must be nil");
    // Not normalized, because nulls are significant in a configuration.
    const configuration = { ...given, metadata: given["metadata"] ?? {} } as KubeObject;
    const time = timestamp(nowMs());
    const fieldWriter = { manager: options.fieldManager, subresource: info.subresource, time, force: options.force };
    const target = targetOf(call);
    const apply = (current: KubeObject | undefined): KubeObject => {
      checkSameObject(kind, configuration, current);
      return serverSideApply(kind, current, configuration, fieldWriter);
    };
    return writer.apply(target, apply, options);
  }

  async #delete(call: ResourceCall): Promise<void> {
    const { exchange, kind } = call;
    const format = negotiate(exchange.header("accept"));
    const options = deleteOptions(exchange.query, await this.#dependencies.reader.deleteOptions(exchange));
    exchange.isDryRun = options.isDryRun;
    const { object, isGone, revision } = await this.#dependencies.writer.delete(targetOf(call), options);
    const { name, uid } = object.metadata;
    const details = { name, ...(kind.group === "" ? {} : { group: kind.group }), kind: kind.plural, uid };
    const status = { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", details };
    const isStatus = isGone && behaviourOf(kind).returnsDeleted !== true;
    exchange.subject = { revision };
    exchange.send(200, isStatus ? status : object, { encoding: format.encoding });
  }

  async #deleteAll(call: ResourceCall): Promise<void> {
    const { exchange, info, kind } = call;
    const { store, writer, reader } = this.#dependencies;
    const presentation = this.#presentation(call);
    const path = { namespace: info.namespace, name: "" };
    const selection = new Selection(kind, path, listOptions(exchange.query, false), call.hides);
    const options = deleteOptions(exchange.query, await reader.deleteOptions(exchange));
    exchange.isDryRun = options.isDryRun;
    const rows = new ListWriter(exchange, presentation);
    const selected: ResourceRef[] = [];
    let revision = 0 as Revision;
    for await (const page of store.pages(kind, selection, { signal: exchange.signal })) {
      ({ revision } = page);
      for (const item of page.items) if (selection.matches(store.present(kind, item))) selected.push(item.ref);
    }
    const remove = async ({ name, namespace = "" }: ResourceRef): Promise<readonly Json[]> => {
      try {
        const deleted = await writer.delete({ ...targetOf(call), namespace, name }, options);
        return [presentation.item(deleted.object)];
      } catch (error) {
        // Deleted concurrently.
        if (error instanceof StatusError && error.httpStatus === 404) return [];
        throw error;
      }
    };
    // Nothing is sent before the last deletion, so that a failure can still set the status.
    for (let first = 0; first < selected.length; first += deletionsAtOnce) {
      const deleted = await Promise.all(selected.slice(first, first + deletionsAtOnce).map(remove));
      for (const item of deleted.flat()) rows.add(item);
    }
    await rows.end(store.versions.ofList(revision));
  }
}

/** The patch type of a request. Throws a 415 for one that the kind does not support. */
export function patchType(exchange: Exchange, kind: Pick<Kind, "custom">): PatchType {
  const type = (exchange.header("content-type") ?? "").split(";")[0]?.trim().toLowerCase();
  const [found] = Object.entries(patchTypes).find(([, name]) => name === type) ?? [];
  const isFit = found !== undefined && (found !== "strategic" || kind.custom === undefined);
  if (isFit) return found as PatchType;
  throw unsupportedMediaType(
    kind.custom === undefined ? undefined : [patchTypes.json, patchTypes.merge, patchTypes.apply],
  );
}

/** Refuses scopes, subresources and verbs that the kind does not have. */
export function checkPath({ exchange, info, kind }: ResourceCall): void {
  const isNamespace = kind.kind === "Namespace" && kind.group === "";
  if (!kind.isNamespaced && info.namespace !== "" && !isNamespace) throw noSuchResource();
  if (kind.isNamespaced && info.isItem && info.namespace === "") throw noSuchResource();
  if (info.rest.length > 0 && info.subresource !== "proxy") throw noSuchResource();
  if (info.subresource !== "") {
    if (!hasSubresource(kind, info.subresource)) throw noSuchResource();
    return;
  }
  const verb = info.verb === "watch" && !kind.verbs.includes("watch") ? "list" : info.verb;
  const isKnown = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"].includes(exchange.method);
  if (!isKnown || !kind.verbs.includes(verb)) throw methodNotAllowed();
}
