import { type FieldMatcher, type FieldReader, parseFieldSelector } from "../api/field-selector.ts";
import { type LabelMatcher, parseLabelSelector } from "../api/label-selector.ts";
import { at, type KubeObject, scalarText } from "../api/object.ts";
import type { ListOptions } from "../api/options.ts";
import { badRequest } from "../api/status.ts";
import { behaviourOf } from "../kinds/behaviours.ts";
import type { Kind } from "../kinds/kind.ts";
import { parseJsonPath, readJsonPath } from "../print/json-path.ts";
import type { Scope } from "../store/scope-index.ts";

const nameReader: FieldReader = (object) => scalarText(at(object, "metadata", "name"), "");
const namespaceReader: FieldReader = (object) => scalarText(at(object, "metadata", "namespace"), "");

/** The namespace, name, label and field filters of a request. */
export class Selection {
  /** The namespace; empty for all. */
  readonly namespace: string;
  /** The selected name; empty for any. */
  readonly name: string;
  /** True if there are no selectors. */
  readonly isPlain: boolean;
  readonly #labels: LabelMatcher;
  readonly #fields: FieldMatcher;
  readonly #hides: ((object: KubeObject) => boolean) | undefined;

  /** Throws a 400 for invalid selectors and unsupported fields. */
  constructor(kind: Kind, path: Scope, options: ListOptions, hides?: (object: KubeObject) => boolean) {
    this.#hides = hides;
    this.#labels = parseLabelSelector(options.labelSelector);
    this.#fields = parseFieldSelector(options.fieldSelector, (field) => readerOf(kind, field));
    const wanted = this.#fields.exact.get("metadata.name");
    if (path.name !== "" && wanted !== undefined && wanted !== path.name)
      throw badRequest("fieldSelector metadata.name doesn't match requested name");
    this.name = path.name === "" ? (wanted ?? "") : path.name;
    this.namespace = path.namespace === "" ? (this.#fields.exact.get("metadata.namespace") ?? "") : path.namespace;
    this.isPlain = this.#labels.isEmpty && this.#fields.isEmpty && path.name === "" && hides === undefined;
  }

  /** The label selector, if the path and labels are all that select. */
  get onlyLabels(): LabelMatcher | undefined {
    return this.#fields.isEmpty && this.name === "" && this.#hides === undefined ? this.#labels : undefined;
  }

  matches(object: KubeObject): boolean {
    if (this.namespace !== "" && object.metadata.namespace !== this.namespace) return false;
    if (this.isPlain) return true;
    return (
      (this.name === "" || object.metadata.name === this.name) &&
      this.#labels.matches(object.metadata.labels) &&
      this.#fields.matches(object) &&
      this.#hides?.(object) !== true
    );
  }
}

function readerOf(kind: Kind, field: string): FieldReader {
  if (field === "metadata.name") return nameReader;
  if (field === "metadata.namespace" && (kind.isNamespaced || kind.custom === undefined)) return namespaceReader;
  if (kind.custom !== undefined) {
    if (!kind.custom.selectableFields.includes(`.${field}`)) throw badRequest(`field label not supported: ${field}`);
    const path = parseJsonPath(`.${field}`) ?? [];
    return (object) => scalarText(readJsonPath(object, path)[0]);
  }
  const own = behaviourOf(kind).fields;
  const known = own?.[field];
  if (known !== undefined) return known;
  if (own === undefined)
    throw badRequest(
      `${JSON.stringify(field)} is not a known field selector: only "metadata.name", "metadata.namespace"`,
    );
  throw badRequest(`field label not supported: ${field}`);
}
