import type { KubeObject } from "../../src/api/object.ts";
import { builtinKinds } from "../../src/kinds/builtin.ts";
import { complete } from "../../src/kinds/defaults.ts";
import { apiVersionOf, type Kind } from "../../src/kinds/kind.ts";
import type { FieldErrors } from "../../src/validate/checks.ts";
import { changeErrors, objectErrors, warningsOf } from "../../src/validate/rules.ts";
import { normalized, shapeObject } from "../../src/write/kind-schemas.ts";

function kindOf(name: string): Kind {
  const found = builtinKinds.find(({ kind }) => kind === name);
  if (found === undefined) throw new TypeError(`there is no kind ${name}`);
  return found;
}

function completed(kind: Kind, content: object): KubeObject {
  const { object } = shapeObject(kind, {
    apiVersion: apiVersionOf(kind),
    kind: kind.kind,
    metadata: { name: "x" },
    ...content,
  });
  return complete(kind.storageGroup, kind.kind, normalized(kind, object));
}

const shown = (errors: FieldErrors): readonly string[] => errors.map(({ path, text }) => `${path}: ${text}`);

/** Defaults and validates a new object. */
export function faultsOf(name: string, content: object): readonly string[] {
  const kind = kindOf(name);
  return shown(objectErrors(kind, completed(kind, content)));
}

/** Validates an update. */
export function faultsOfChange(name: string, before: object, after: object, part = ""): readonly string[] {
  const kind = kindOf(name);
  return shown(changeErrors(kind, part, completed(kind, after), completed(kind, before)));
}

export function warningsFor(name: string, content: object): readonly string[] {
  const kind = kindOf(name);
  return warningsOf(kind, completed(kind, content));
}
