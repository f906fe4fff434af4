/** OpenAPI paths and operations. */
import type { Json } from "../../api/object.ts";
import { apiVersionOf, type Kind, type Subresource, type TypeName } from "../../kinds/kind.ts";
import { typeOfKind } from "../api-resources.ts";
import { customListReference, customReference } from "./custom-models.ts";
import type { Dialect, ModelCollector } from "./models.ts";

type Method = "get" | "post" | "put" | "patch" | "delete";

interface Operation {
  readonly method: Method;
  readonly action: string;
  readonly query: readonly string[];
  readonly body?: Json;
  readonly answer: Json;
}

const write = ["dryRun", "fieldManager", "fieldValidation"];
const removal = ["dryRun", "gracePeriodSeconds", "orphanDependents", "propagationPolicy"];
const selection = ["continue", "fieldSelector", "labelSelector", "limit", "resourceVersion", "resourceVersionMatch"];
const list = ["allowWatchBookmarks", ...selection, "sendInitialEvents", "timeoutSeconds", "watch"];
const integers = new Set(["gracePeriodSeconds", "limit", "timeoutSeconds"]);
const booleans = new Set(["allowWatchBookmarks", "force", "orphanDependents", "sendInitialEvents", "watch"]);

const answers = ["application/json", "application/yaml", "application/vnd.kubernetes.protobuf"];
const patches = ["application/apply-patch+yaml", "application/json-patch+json", "application/merge-patch+json"];
const strategicPatch = "application/strategic-merge-patch+json";

function parameter(name: string, place: "query" | "path", dialect: Dialect): Json {
  const type = integers.has(name) ? "integer" : booleans.has(name) ? "boolean" : "string";
  const own = { name, in: place, ...(place === "path" ? { required: true } : {}) };
  return dialect === "v3" ? { ...own, schema: { type, uniqueItems: true } } : { ...own, type, uniqueItems: true };
}

/** Writes the paths of kinds in one of the versions. */
export class PathWriter {
  readonly #collector: ModelCollector;
  readonly #dialect: Dialect;

  constructor(collector: ModelCollector, dialect: Dialect) {
    this.#collector = collector;
    this.#dialect = dialect;
  }

  /** The paths of a kind and its subresources. */
  paths(kind: Kind): Json {
    const root = kind.group === "" ? "/api" : "/apis";
    const base = `${root}/${apiVersionOf(kind)}`;
    const isSpace = kind.group === "" && kind.kind === "Namespace";
    const collection = `${base}/${kind.isNamespaced ? "namespaces/{namespace}/" : ""}${kind.plural}`;
    const object = this.#object(kind);
    const items = this.#list(kind, object);
    const paths: Json = {};
    const add = (path: string, operations: readonly Operation[], type: TypeName): void => {
      if (operations.length > 0) paths[path] = this.#item(path, operations, type, kind);
    };
    add(collection, this.#collection(kind, object, items), kind);
    if (kind.isNamespaced && kind.verbs.includes("list"))
      add(`${base}/${kind.plural}`, [{ method: "get", action: "list", query: list, answer: items }], kind);
    const one = isSpace ? `${base}/namespaces/{name}` : `${collection}/{name}`;
    add(one, this.#single(kind, object), kind);
    for (const part of kind.subresources) add(`${one}/${part.name}`, this.#part(part, object), part.type ?? kind);
    return paths;
  }

  #object(kind: Kind): Json {
    return kind.custom === undefined
      ? this.#collector.reference(kind.type)
      : customReference(this.#collector, kind, this.#dialect);
  }

  #list(kind: Kind, object: Json): Json {
    if (kind.custom !== undefined) return customListReference(this.#collector, kind, object);
    const type = typeOfKind(apiVersionOf(kind), kind.listKind);
    return type === undefined ? object : this.#collector.reference(type);
  }

  #collection(kind: Kind, object: Json, items: Json): readonly Operation[] {
    const status = this.#collector.reference("meta.v1.Status");
    const body = this.#collector.reference("meta.v1.DeleteOptions");
    const all: Readonly<Record<string, Operation>> = {
      list: { method: "get", action: "list", query: list, answer: items },
      create: { method: "post", action: "post", query: write, body: object, answer: object },
      deletecollection: {
        method: "delete",
        action: "deletecollection",
        query: [...new Set([...removal, ...selection, "timeoutSeconds"])].toSorted(),
        body,
        answer: status,
      },
    };
    return Object.entries(all).flatMap(([verb, operation]) => (kind.verbs.includes(verb) ? [operation] : []));
  }

  #single(kind: Kind, object: Json): readonly Operation[] {
    const body = this.#collector.reference("meta.v1.DeleteOptions");
    const status = this.#collector.reference("meta.v1.Status");
    const removed: Operation = { method: "delete", action: "delete", query: removal, body, answer: status };
    return [...this.#changes(kind.verbs, object), ...(kind.verbs.includes("delete") ? [removed] : [])];
  }

  #changes(verbs: readonly string[], object: Json): readonly Operation[] {
    const all: Readonly<Record<string, Operation>> = {
      get: { method: "get", action: "get", query: [], answer: object },
      update: { method: "put", action: "put", query: write, body: object, answer: object },
      patch: { method: "patch", action: "patch", query: [...write, "force"], answer: object },
    };
    return Object.entries(all).flatMap(([verb, operation]) => (verbs.includes(verb) ? [operation] : []));
  }

  #part(part: Subresource, object: Json): readonly Operation[] {
    const type = part.type === undefined ? undefined : typeOfKind(apiVersionOf(part.type), part.type.kind);
    const own = type === undefined ? object : this.#collector.reference(type);
    const isStream = part.type?.kind.endsWith("Options") === true;
    const text = { type: "string" };
    if (isStream || part.name === "log")
      return part.verbs.flatMap((verb): readonly Operation[] => {
        const method = ({ get: "get", create: "post", update: "put", patch: "patch", delete: "delete" } as const)[verb];
        const action = isStream ? "connect" : "get";
        return method === undefined ? [] : [{ method, action, query: [], answer: text }];
      });
    const created: Operation = { method: "post", action: "post", query: write, body: own, answer: own };
    return [...this.#changes(part.verbs, own), ...(part.verbs.includes("create") ? [created] : [])];
  }

  #item(path: string, operations: readonly Operation[], type: TypeName, kind: Kind): Json {
    const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name = ""]) => name).toSorted();
    const parameters = [
      ...inPath.map((name) => parameter(name, "path", this.#dialect)),
      parameter("pretty", "query", this.#dialect),
    ];
    const item: Json = {};
    for (const operation of operations) item[operation.method] = this.#operation(operation, type, kind);
    return { ...item, parameters };
  }

  #operation(operation: Operation, type: TypeName, kind: Kind): Json {
    const { action, method } = operation;
    const query = operation.query.map((name) => parameter(name, "query", this.#dialect));
    const patchTypes = kind.custom === undefined ? [...patches, strategicPatch] : patches;
    const { group, version, kind: name } = type;
    const tail = {
      "x-kubernetes-action": action,
      "x-kubernetes-group-version-kind": { group, kind: name, version },
    };
    const body = method === "patch" ? { type: "object" } : operation.body;
    if (this.#dialect === "v2") {
      const inBody = body === undefined ? [] : [{ name: "body", in: "body", required: true, schema: body }];
      return {
        consumes: method === "patch" ? patchTypes : ["*/*"],
        produces: answers,
        parameters: [...inBody, ...query],
        responses: { "200": { description: "OK", schema: operation.answer } },
        ...tail,
      };
    }
    const contents = (types: readonly string[], schema: Json): Json =>
      Object.fromEntries(types.map((one) => [one, { schema }]));
    return {
      parameters: query,
      ...(body === undefined
        ? {}
        : { requestBody: { content: contents(method === "patch" ? patchTypes : ["*/*"], body) } }),
      responses: { "200": { description: "OK", content: contents(answers, operation.answer) } },
      ...tail,
    };
  }
}
