import {
  FabricError,
  type FaceReadOptions,
  InvalidValueError,
  type ResourceSelector,
  type StoredResource,
} from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { type FromMember, MemberError } from "./errors.ts";
import type { Members } from "./members.ts";

/** How to read a merged list. */
export interface ListOptions extends FaceReadOptions {
  /** The most items of a page, over all members. Default: 1,000. */
  readonly limit?: number;
  /** The `next` of the previous page. */
  readonly next?: string | undefined;
}

/** One page of a merged list. */
export interface FederatedList {
  readonly items: readonly FromMember<StoredResource>[];
  /** The members that failed on this page. Their remaining items are missing, from later pages too. */
  readonly failures: readonly MemberError[];
  /** Opaque, and absent on the last page. */
  readonly next?: string;
}

/** The members that have more items, each with its own token, which is empty before its first page. */
type Remaining = Map<string, string>;

/** Asks the members at once, each for a share of the page, so that nothing is held between pages. */
export async function listMerged(
  members: Members,
  selector: ResourceSelector,
  options: ListOptions,
): Promise<FederatedList> {
  const { limit = 1_000, next, ...read } = options;
  if (!Number.isSafeInteger(limit) || limit < 1)
    throw new InvalidValueError("list.limit", limit, "a whole number from 1");
  const remaining =
    next === undefined ? new Map(members.names.map((name) => [name, ""])) : decodeToken(next, selector, members);
  const items: FromMember<StoredResource>[] = [];
  const failures: MemberError[] = [];
  // A short page with more to come has reached the member's limit of bytes, which then bounds this page too.
  let isCut = false;
  while (remaining.size > 0 && items.length < limit && !isCut) {
    const asked = [...remaining].slice(0, limit - items.length);
    const share = Math.floor((limit - items.length) / asked.length);
    const answers = asked.map(([name, token]) =>
      members.call(name, "read", read.signal, async (member, signal) => ({
        name,
        page: await member.list(selector, { ...read, signal, limit: share, ...(token !== "" && { next: token }) }),
      })),
    );
    for (const answer of await Promise.allSettled(answers)) {
      if (answer.status === "rejected") {
        if (!(answer.reason instanceof MemberError)) throw answer.reason;
        failures.push(answer.reason);
        remaining.delete(answer.reason.member);
        continue;
      }
      const { name, page } = answer.value;
      for (const item of page.items) items.push({ ...item, member: name });
      if (page.next === undefined) remaining.delete(name);
      else remaining.set(name, page.next);
      isCut ||= page.next !== undefined && page.items.length < share;
    }
  }
  return { items, failures, ...(remaining.size > 0 && { next: encodeToken(selector, remaining) }) };
}

function encodeToken(selector: ResourceSelector, remaining: Remaining): string {
  const token = { version: "1", selector: JSON.stringify(selector), remaining: Object.fromEntries(remaining) };
  return Buffer.from(JSON.stringify(token)).toString("base64url");
}

function decodeToken(token: string, selector: ResourceSelector, members: Members): Remaining {
  try {
    const fields = new FieldReader(JSON.parse(Buffer.from(token, "base64url").toString()), "next");
    fields.oneOf("version", ["1"]);
    fields.oneOf("selector", [JSON.stringify(selector)]);
    const entries = Object.entries(fields.take("remaining") as object);
    for (const [name] of entries) members.get(name);
    // Each member checks its own token.
    return new Map(entries.map(([name, own]) => [name, String(own)]));
  } catch (cause) {
    throw new FabricError(
      "FACE_INVALID_PAGE_TOKEN",
      "the page token is malformed, or of another selector or other members",
      { cause },
    );
  }
}
