/** Builds the definitions of Revoada's own kinds. */
import type { Json, KubeObject } from "../api/object.ts";

interface Names {
  readonly group: string;
  readonly scope: "Cluster" | "Namespaced";
  readonly kind: string;
  readonly plural: string;
  readonly shortNames?: readonly string[];
}

interface Column {
  readonly name: string;
  readonly type: "string" | "integer" | "date";
  readonly jsonPath: string;
  readonly priority?: number;
}

interface Schema {
  readonly description: string;
  readonly required?: readonly string[];
  readonly spec?: Json;
  readonly status: Json;
}

export const text = (description: string): Json => ({ type: "string", description });
export const whole = (description: string): Json => ({ type: "integer", format: "int64", description });
export const fields = (properties: Json): Json => ({ type: "object", properties });

export function definition(
  { group, scope, ...names }: Names,
  columns: readonly Column[],
  { description, required, ...properties }: Schema,
): KubeObject {
  const { kind, plural } = names;
  const version = {
    name: "v1",
    served: true,
    storage: true,
    additionalPrinterColumns: columns,
    subresources: { status: {} },
    schema: { openAPIV3Schema: { description, ...fields(properties), ...(required && { required }) } },
  };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, generation: 1 },
    spec: {
      group,
      scope,
      names: { ...names, singular: kind.toLowerCase(), listKind: `${kind}List` },
      conversion: { strategy: "None" },
      versions: [version],
    },
    status: { conditions: [], acceptedNames: { plural: "", kind: "" }, storedVersions: ["v1"] },
  };
}
