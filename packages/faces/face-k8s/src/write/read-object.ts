import { stringifyJson } from "@revoada/utils";
import { fieldFinding, inTextOrder } from "../api/duplicate-fields.ts";
import { invalid } from "../api/field-error.ts";
import { isMap, type Json, type KubeObject, textAt } from "../api/object.ts";
import type { FieldValidation } from "../api/options.ts";
import { badRequest, invalidObject, maxListed } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { readBody } from "../http/body.ts";
import { apiVersionOf, type Kind, type TypeName } from "../kinds/kind.ts";
import { bodyFormat, mapOf, parseText, type RawBody } from "./body.ts";
import { parseProtobuf, shapeObject } from "./kind-schemas.ts";

/** Every user and pod may send these reviews, without any role. */
const maxSelfReviewBytes = 64 * 1024;

export class ObjectReader {
  readonly #limitBytes: number;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** The bytes of a body. Rejects with a 413 for one that is too long. */
  bytes(exchange: Exchange): Promise<Buffer> {
    const { info, request, signal } = exchange;
    const isSelfReview = info.type === "resource" && info.resource.startsWith("selfsubject");
    return readBody(request, Math.min(this.#limitBytes, isSelfReview ? maxSelfReviewBytes : Infinity), signal);
  }

  /** Parses a JSON, YAML or protobuf body. */
  async #raw(exchange: Exchange): Promise<RawBody> {
    const format = bodyFormat(exchange.header("content-type"));
    return this.#parse(exchange, await this.bytes(exchange), format);
  }

  #parse({ budget }: Exchange, bytes: Buffer, format: ReturnType<typeof bodyFormat>): RawBody {
    return budget.run(() =>
      format === "protobuf" ? { value: parseProtobuf(bytes), duplicates: [] } : parseText(bytes, format),
    );
  }

  /** Reads an object, and treats unknown fields as `validation` says. */
  async object(exchange: Exchange, kind: Kind, validation: FieldValidation): Promise<KubeObject> {
    const { value, ...text } = await this.#raw(exchange);
    const given = mapOf(value);
    checkType(kind, given);
    return exchange.budget.run(() => this.shaped(exchange, kind, given, { validation, ...text }));
  }

  /** Reads a subresource body, such as a Scale, without checking its fields. */
  async plain(exchange: Exchange, type: TypeName, oldApiVersion?: string): Promise<Json> {
    const given = mapOf((await this.#raw(exchange)).value);
    checkTypeName(type, given["apiVersion"] === oldApiVersion ? { ...given, apiVersion: "" } : given);
    return given;
  }

  /** The options in the body of a deletion; undefined if there is none. */
  async deleteOptions(exchange: Exchange): Promise<unknown> {
    const bytes = await this.bytes(exchange);
    if (bytes.length === 0) return undefined;
    const format = bodyFormat(exchange.header("content-type"));
    const { value } = this.#parse(exchange, bytes, format);
    const kind = textAt(value, "kind");
    if (kind !== "" && kind !== "DeleteOptions")
      throw badRequest(`DeleteOptions in version "v1" cannot be handled: the body is of kind ${kind}`);
    return value;
  }

  /** Normalizes an object, and reports unknown and duplicate fields. */
  shaped(
    exchange: Exchange,
    kind: Kind,
    given: Json,
    options: {
      readonly validation: FieldValidation;
      readonly duplicates?: readonly string[];
      readonly json?: string;
      readonly patched?: boolean;
    },
  ): KubeObject {
    const { object, unknown } = shapeObject(kind, {
      ...given,
      apiVersion: apiVersionOf(kind),
      kind: kind.kind,
    });
    const { duplicates = [], json } = options;
    const found = [...duplicates, ...unknown.map((path) => fieldFinding("unknown", path))];
    // Built-in kinds are decoded in one pass. Custom resources are pruned afterwards.
    const texts =
      json !== undefined && duplicates.length > 0 && kind.custom === undefined ? inTextOrder(json, found) : found;
    if (texts.length === 0 || options.validation === "Ignore") return object;
    if (options.validation === "Strict") {
      const text = `strict decoding error: ${texts.slice(0, maxListed).join(", ")}`;
      if (options.patched === true) throw invalidObject("", "", "", [invalid("patch", stringifyJson(given), text)]);
      throw badRequest(
        `${kind.kind} in version ${JSON.stringify(kind.version)} cannot be handled as a ${kind.kind}: ${text}`,
      );
    }
    for (const text of texts) exchange.warn(text);
    return object;
  }
}

/** Refuses a `kind` or `apiVersion` that contradicts the URL. */
function checkType(kind: Kind, given: Json): void {
  const own = textAt(given, "kind");
  const version = textAt(given, "apiVersion");
  if (kind.custom !== undefined) {
    if (own === "" || version === "")
      throw badRequest(
        `the object provided is unrecognized (must be of type ${kind.kind}): Object 'Kind' is missing in the body`,
      );
    if (version !== apiVersionOf(kind))
      throw badRequest(
        `the API version in the data (${version}) does not match the expected API version (${apiVersionOf(kind)})`,
      );
    if (own !== kind.kind)
      throw invalidObject(kind.group, own, textAt(given, "metadata", "name"), [
        invalid("kind", own, `must be ${kind.kind}`),
      ]);
    return;
  }
  checkTypeName(kind, given);
}

function checkTypeName(type: TypeName, given: Json): void {
  const own = textAt(given, "kind");
  const version = textAt(given, "apiVersion");
  const expected = apiVersionOf(type);
  if (given["metadata"] !== undefined && !isMap(given["metadata"]))
    throw badRequest(
      `${type.kind} in version ${JSON.stringify(type.version)} cannot be handled as a ${type.kind}: metadata is not an object`,
    );
  if (version !== "" && version !== expected)
    throw badRequest(
      `${own || type.kind} in version ${JSON.stringify(version.split("/").at(-1))} cannot be handled as a ${type.kind}: the API version in the data (${version}) does not match the expected API version (${expected})`,
    );
  if (own !== "" && own !== type.kind)
    throw badRequest(
      `${own} in version ${JSON.stringify(type.version)} cannot be handled as a ${type.kind}: converting (${own}) to (${type.kind}): unknown conversion`,
    );
}
