/** Picks names and numbers for the audit log out of input that has not been validated. Nothing here throws. */
import type { AuditFacts } from "../seams/service.ts";

const maxNames = 64;

/** A field of any value, or undefined. */
export function fieldOf(value: unknown, name: string | number): unknown {
  return (value as Record<string | number, unknown> | null | undefined)?.[name];
}

/** Joins the texts and numbers among the parts. Undefined if there are none. */
export function joinWords(parts: readonly unknown[], separator = " "): string | undefined {
  let text: string | undefined;
  for (const part of parts)
    if ((typeof part === "string" && part !== "") || typeof part === "number")
      text = text === undefined ? String(part) : text + separator + part;
  return text;
}

/** Records the texts and numbers in some fields as the call's resource, with a note if its field `dryRun` is true. */
export function auditFields(...names: readonly string[]): (value: unknown) => AuditFacts {
  return (value) => {
    const parts = names.flatMap((name) => fieldOf(value, name)).slice(0, maxNames);
    return { resource: joinWords([...parts, fieldOf(value, "dryRun") === true && "(dry run)"]) };
  };
}

/** For a method that takes its verb in the field `verb`: records `PREFIX.VERB` beside the other facts. */
export function auditVerb(prefix: string, rest: (value: unknown) => AuditFacts): (value: unknown) => AuditFacts {
  return (value) => ({ ...rest(value), verb: joinWords([prefix, fieldOf(value, "verb")], ".") ?? prefix });
}

/** `Kind.group namespace/name` of a reference, or as much of it as a selector has. */
export function auditedName(ref: unknown): string | undefined {
  const type = joinWords([fieldOf(ref, "kind"), fieldOf(ref, "group")], ".");
  return joinWords([type, joinWords([fieldOf(ref, "namespace"), fieldOf(ref, "name") ?? "*"], "/")]);
}

/** The facts of a call of a node's agent: its verb, pod, container and port, but not its command. */
export function auditAgentCall(call: unknown): AuditFacts {
  const pod = fieldOf(call, "pod");
  const target = ["Pod", auditedName(pod), fieldOf(call, "container"), fieldOf(call, "port")];
  return {
    verb: `pod.${joinWords([fieldOf(call, "verb")]) ?? "open"}`,
    resource: pod === undefined ? undefined : joinWords(target),
  };
}
