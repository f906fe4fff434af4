import { createHash } from "node:crypto";
import { stringifyJson } from "@revoada/utils";
import { kubernetesVersion } from "@revoada/workload/internal/objects";
import { mediaRanges } from "../api/accept.ts";
import type { Json } from "../api/object.ts";
import type { Exchange } from "../http/exchange.ts";
import { apiVersionOf, type Kind } from "../kinds/kind.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import { encodeOpenApiV2, openApiV2, openApiV3 } from "../schema/index.ts";

interface Document {
  /** The described kinds. The document is rebuilt when they change. */
  readonly kinds: readonly Kind[];
  readonly body: string | Uint8Array;
  readonly hash: string;
}

const protobufType = "application/com.github.proto-openapi.spec.v2";
const yearMs = 365 * 86_400_000;

/** The path of a group version: `api/v1`, `apis/apps/v1`. */
function pathOf(kind: Kind): string {
  return `${kind.group === "" ? "api" : "apis"}/${apiVersionOf(kind)}`;
}

function isSame(one: readonly Kind[], other: readonly Kind[]): boolean {
  return one.length === other.length && one.every((kind, index) => kind === other[index]);
}

/** Serves OpenAPI v3 per group version, and v2 for old clients. */
export class OpenApi {
  readonly #registry: KindRegistry;
  readonly #nowMs: () => number;
  readonly #documents = new Map<string, Document>();
  readonly #remotePaths: () => readonly string[];

  /** The documents of `remotePaths` are only listed here: their extension servers answer for them. */
  constructor(registry: KindRegistry, nowMs: () => number, remotePaths: () => readonly string[]) {
    this.#remotePaths = remotePaths;
    this.#registry = registry;
    this.#nowMs = nowMs;
  }

  /** Handles `/openapi`. Returns false for an unknown document. */
  serve(exchange: Exchange): boolean {
    const [, version, ...rest] = exchange.segments;
    if (version === "v2" && rest.length === 0) return this.#all(exchange);
    if (version !== "v3") return false;
    const byPath = Map.groupBy(this.#registry.all, pathOf);
    if (rest.length === 0) {
      const paths = Object.fromEntries(
        [...byPath].map(([path, kinds]) => [path, { serverRelativeURL: this.#address(path, kinds) }]),
      );
      for (const path of this.#remotePaths()) paths[path] = { serverRelativeURL: `/openapi/v3/${path}` };
      exchange.sendText(200, JSON.stringify({ paths }), "application/json");
      return true;
    }
    const path = rest.join("/");
    const kinds = byPath.get(path);
    if (kinds !== undefined) return this.#one(exchange, path, kinds);
    exchange.response.writeHead(404).end();
    return true;
  }

  #one(exchange: Exchange, path: string, kinds: readonly Kind[]): true {
    const document = this.#groupVersion(path, kinds);
    const wanted = exchange.query.get("hash") ?? "";
    if (wanted !== "" && wanted !== document.hash) {
      exchange.setHeader("location", this.#address(path, kinds));
      exchange.sendText(301, "");
      return true;
    }
    if (wanted !== "") {
      exchange.setHeader("cache-control", "public, immutable");
      exchange.setHeader("expires", new Date(this.#nowMs() + yearMs).toUTCString());
    }
    return send(exchange, document, "application/json");
  }

  #all(exchange: Exchange): true {
    const kinds = this.#registry.all;
    const make = (): Json => openApiV2(kinds, kubernetesVersion.text);
    const [best] = mediaRanges(exchange.header("accept") ?? "");
    const isProtobuf = best?.type.startsWith(protobufType) === true;
    if (!isProtobuf)
      return send(
        exchange,
        this.#document("v2", kinds, () => stringifyJson(make())),
        "application/json",
      );
    const document = this.#document("v2 protobuf", kinds, () => encodeOpenApiV2(make()));
    return send(exchange, document, `${protobufType}.v1.0+protobuf`);
  }

  #address(path: string, kinds: readonly Kind[]): string {
    return `/openapi/v3/${path}?hash=${this.#groupVersion(path, kinds).hash}`;
  }

  #groupVersion(path: string, kinds: readonly Kind[]): Document {
    return this.#document(path, kinds, () => stringifyJson(openApiV3(kinds, kubernetesVersion.text)));
  }

  #document(name: string, kinds: readonly Kind[], make: () => string | Uint8Array): Document {
    const known = this.#documents.get(name);
    if (known !== undefined && isSame(known.kinds, kinds)) return known;
    const body = make();
    const document = { kinds, body, hash: createHash("sha512").update(body).digest("hex").toUpperCase() };
    this.#documents.set(name, document);
    return document;
  }
}

function send(exchange: Exchange, { body, hash }: Document, type: string): true {
  const tag = `"${hash}"`;
  exchange.setHeader("vary", "Accept");
  exchange.setHeader("etag", tag);
  if (exchange.header("if-none-match") === tag) exchange.sendText(304, "");
  else exchange.sendText(200, body, type);
  return true;
}
