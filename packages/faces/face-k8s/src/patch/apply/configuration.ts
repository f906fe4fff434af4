import { type Json, textAt } from "../../api/object.ts";
import { maxListed } from "../../api/status.ts";
import type { CustomSchema } from "../../schema/custom/custom-schema.ts";
import { shapeCustomResource } from "../../schema/custom/shape-custom.ts";
import { type ShapedBody, shapeBody } from "../../schema/shape.ts";
import { PatchInvalidError } from "../errors.ts";

/** Refuses unknown fields. */
function checkFields(configuration: Json, { object, unknownFields }: ShapedBody): Json {
  if (unknownFields.length === 0) return object;
  const { metadata } = configuration;
  const apiVersion = textAt(configuration, "apiVersion");
  const type = `${apiVersion.includes("/") ? "" : "/"}${apiVersion}, Kind=${textAt(configuration, "kind")}`;
  const about = `${textAt(metadata, "namespace")}/${textAt(metadata, "name")}; ${type}`;
  const errors = unknownFields.slice(0, maxListed).map((path) => `.${path}: field not declared in schema`);
  const text = errors.length === 1 ? errors[0] : `errors:${errors.map((fault) => `\n  ${fault}`).join("")}`;
  throw new PatchInvalidError(`failed to create typed patch object (${about}): ${text}`, 500);
}

/**
 * Normalizes a configuration's values. Throws {@link PatchInvalidError} for unknown fields, regardless of
 * `fieldValidation`.
 */
export function shapeConfiguration(type: string, configuration: Json): Json {
  return checkFields(configuration, shapeBody(type, configuration));
}

/** As {@link shapeConfiguration}, for a custom resource with this schema. */
export function shapeCustomConfiguration(schema: CustomSchema, configuration: Json): Json {
  return checkFields(configuration, shapeCustomResource(schema, configuration));
}
