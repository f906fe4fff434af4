import {
  type AppliedResource,
  FabricError,
  InvalidValueError,
  type ResourceDocument,
  type ResourceFormat,
  type Revision,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { defaultFormats } from "@revoada/format";
import { isRecord } from "@revoada/utils";
import { ApplyIncompleteError, type FromMember, MemberError, StoppedApplyError } from "./errors.ts";
import type { Members } from "./members.ts";
import { checkOptions } from "./options.ts";
import type { Router } from "./router.ts";

/** A body of one or several documents. */
export interface ApplyInput {
  readonly format: ResourceFormat;
  readonly body: Uint8Array | string;
  /** The name of the file, for error messages. */
  readonly source?: string;
  /** Every resource must be at this revision of its member; 0 means that it must not exist. */
  readonly ifRevision?: Revision;
}

/** Routes all documents, then sends each member its own. */
export async function applyRouted(
  members: Members,
  router: Router,
  input: ApplyInput,
  callerSignal: AbortSignal | undefined,
): Promise<readonly FromMember<AppliedResource>[]> {
  checkOptions("apply", input, ["format", "body", "source", "ifRevision"]);
  const { format, source = `${format} body`, ifRevision = 0 } = input;
  const whole = typeof input.body === "string" ? new TextEncoder().encode(input.body) : input.body;
  if (!(whole instanceof Uint8Array)) throw new InvalidValueError("apply.body", whole, "text or bytes");
  const adapter = defaultFormats().get(format);
  const documents = adapter.decode(whole, source);
  checkUnique(documents, source);
  const owners: string[] = [];
  for (const { ref } of documents) owners.push(await router.owner(ref, callerSignal));
  const shares = Map.groupBy(documents, (_, index) => owners[index] as string);
  if (shares.size > 1 && ifRevision !== 0)
    throw new InvalidValueError("apply.ifRevision", ifRevision, "none or 0 for a body that goes to several members");
  const bodies = [...shares].map(([name, share]) => ({
    name,
    body: shares.size === 1 ? whole : adapter.encode(share),
  }));

  const written = new Map<string, AppliedResource[]>();
  const outcomes = bodies.map(async ({ name, body }) => {
    try {
      const answer = await members.call(name, "write", callerSignal, (member, signal) =>
        member.apply({ ...input, body }, { signal }),
      );
      written.set(name, [...answer]);
      return [];
    } catch (error) {
      if (!(error instanceof MemberError)) throw error;
      if (error.cause instanceof StoppedApplyError) written.set(name, [...error.cause.applied]);
      return [error];
    }
  });
  const failures = (await Promise.all(outcomes)).flat();
  const applied = owners.flatMap((member) => {
    const resource = written.get(member)?.shift();
    return resource === undefined ? [] : [{ ...resource, member }];
  });
  if (failures[0] === undefined) return applied;
  throw applied.length === 0 && failures.length === 1 ? failures[0] : new ApplyIncompleteError(applied, failures);
}

/** A member would refuse a duplicate only after the others had written. */
function checkUnique(documents: readonly ResourceDocument[], source: string): void {
  const seen = new Set<string>();
  for (const { ref, value } of documents) {
    const name = formatResourceRef(isRecord(value) && "apiVersion" in value ? { namespace: "default", ...ref } : ref);
    if (seen.has(name))
      throw new FabricError("FACE_DUPLICATE_RESOURCE", `${source}: ${formatResourceRef(ref)} appears twice`);
    seen.add(name);
  }
}
