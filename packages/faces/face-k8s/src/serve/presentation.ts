import { notAcceptable, type ResponseFormat } from "../api/accept.ts";
import type { Json, KubeObject } from "../api/object.ts";
import { apiVersionOf, type Kind } from "../kinds/kind.ts";
import { customPrinter } from "../print/custom.ts";
import { builtinPrinter } from "../print/printers.ts";
import { type IncludeObject, includeObject, partialObject, type Printer, table, tableRow } from "../print/table.ts";

export type PresentedKind = Pick<Kind, "group" | "version" | "kind" | "listKind" | "storageGroup" | "custom">;

/** Transforms response objects: unchanged, to PartialObjectMetadata, or to a Table. */
export class Presentation {
  readonly format: ResponseFormat;
  readonly #kind: PresentedKind;
  readonly #nowMs: () => number;
  readonly #include: IncludeObject;
  readonly #printer: Printer | undefined;

  /** Throws a 400 for an invalid `includeObject`. */
  constructor(kind: PresentedKind, format: ResponseFormat, query: URLSearchParams, nowMs: () => number) {
    this.format = format;
    this.#kind = kind;
    this.#nowMs = nowMs;
    const isTable = format.as === "Table";
    this.#include = isTable ? includeObject(query) : "Object";
    if (isTable)
      this.#printer =
        kind.custom === undefined ? builtinPrinter(kind.storageGroup, kind.kind) : customPrinter(kind.custom);
  }

  get #version(): string {
    return this.format.asVersion ?? "v1";
  }

  /** One object. In a watch, a table names its columns in the first event only. */
  single(object: KubeObject, hasColumns = true): Json {
    if (this.format.as === "PartialObjectMetadataList") throw notAcceptable();
    if (this.format.as === "PartialObjectMetadata") return partialObject(object, this.#version);
    if (this.#printer === undefined) return object;
    const { resourceVersion } = object.metadata;
    return table(hasColumns ? this.#printer.columns : [], [this.item(object)], { resourceVersion }, this.#version);
  }

  /** A list item. Items of built-in kinds omit `kind` and `apiVersion`. */
  item(object: KubeObject): Json {
    if (this.#printer !== undefined)
      return tableRow(this.#printer, object, { include: this.#include, version: this.#version, nowMs: this.#nowMs() });
    if (this.format.as !== undefined) return partialObject(object, this.#version);
    if (this.#kind.custom !== undefined) return object;
    const { kind: _, apiVersion: __, ...rest } = object;
    return rest;
  }

  /** The list's envelope, and the field that holds its items. */
  list(): { readonly head: Json; readonly items: "items" | "rows" } {
    if (this.format.as === "PartialObjectMetadata") throw notAcceptable();
    if (this.#printer !== undefined)
      return {
        head: { kind: "Table", apiVersion: `meta.k8s.io/${this.#version}`, columnDefinitions: this.#printer.columns },
        items: "rows",
      };
    if (this.format.as !== undefined)
      return {
        head: { kind: "PartialObjectMetadataList", apiVersion: `meta.k8s.io/${this.#version}` },
        items: "items",
      };
    return { head: { kind: this.#kind.listKind, apiVersion: apiVersionOf(this.#kind) }, items: "items" };
  }
}
