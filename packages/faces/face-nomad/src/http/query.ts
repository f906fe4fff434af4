// What the read endpoints share: blocking, prefixes, filters and pagination.
import { messageOf } from "@revoada/utils";
import { withKubernetes } from "../api/kubernetes-view.ts";
import { ApiError, fail } from "../errors.ts";
import { compileFilter } from "../filter/filter.ts";
import { compareText, isUuid } from "../names.ts";
import type { Query } from "../state/mirror.ts";
import { type Indexed, served } from "../state/records.ts";
import { minute, parseDuration, toMs } from "../time.ts";
import type { Handler, Request } from "./request.ts";

type Read = (request: Request, state: Query) => unknown;

const defaultWait = 5 * minute;
const maxWait = 10 * minute;

/** Runs a query once. Returns the query itself if its index is not above `after`, so that no result is held while waiting. */
function attempt(request: Request, read: Read, after: number): { readonly value: unknown } | Query {
  const { store } = request.api;
  const query = withKubernetes(store.query(), store.state);
  // A client that is ahead of what it reads may have seen a change that a repair or restore has undone since.
  const index = (): number => (query.index() < after && after < store.listedAt ? store.listedAt : query.index());
  try {
    const value = read(request, query);
    return index() > after ? { value } : query;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404 && index() <= after) return query;
    throw error;
  } finally {
    request.response
      .setHeader("X-Nomad-Index", index())
      .setHeader("X-Nomad-KnownLeader", "true")
      .setHeader("X-Nomad-LastContact", "0");
  }
}

/** Makes a blocking query of `read`: with `?index=N` it answers once something that it reads has changed after N. */
export function blocking(read: Read): Handler {
  return async (request) => {
    const { clock, random } = request.api.context;
    const wait = parseDuration(request.param("wait") || "0") ?? fail(400, "Invalid wait time");
    const index = /^\d*$/.test(request.param("index")) ? Number(request.param("index")) : fail(400, "Invalid index");
    const deadlineMs =
      clock.monotonicMs() + toMs(wait > 0 ? Math.min(wait, maxWait) : defaultWait) * (1 + random.float() / 16);
    while (!request.isClosed) {
      const leftMs = deadlineMs - clock.monotonicMs();
      const outcome = attempt(request, read, leftMs > 0 ? index : 0);
      if ("value" in outcome) return outcome.value;
      await request.api.store.changed(outcome, request.signal, leftMs);
    }
    return undefined;
  };
}

/** The fields that Nomad embeds in some responses. */
export function queryMeta(Index: number): object {
  return { Index, KnownLeader: true, LastContact: 0, NextToken: "" };
}

/** Checks the id of a record. `noun` starts the error message. */
export function checkedUuid(id: string, noun: string): string {
  if (id === "") fail(500, `missing ${noun} ID`);
  const problem = id.length === 36 ? "Invalid UUID" : "UUID must be 36 characters";
  return isUuid(id) ? id.toLowerCase() : fail(500, `${noun} lookup failed: index error: ${problem}`);
}

/** The rows of the requested namespace, or for `*` of every namespace in which the caller has the capability. */
export function inNamespace<Row extends { readonly Namespace: string }>(
  request: Request,
  rows: readonly Row[],
  capability: string,
): readonly Row[] {
  const { namespace, rights } = request;
  if (namespace !== "*" || rights.policies.length === 0) rights.requireIn(namespace, capability);
  return rows.filter(({ Namespace }) =>
    namespace === "*" ? rights.may(capability, "namespace", Namespace) : Namespace === namespace,
  );
}

export interface Listing<Row> {
  /** What `prefix` is matched against. */
  readonly name: (row: Row) => string;
  /** Orders the rows and names the start of a page. Default: `name`. */
  readonly token?: (row: Row) => string;
  readonly view?: (row: Row) => object;
  readonly isReversible?: boolean;
}

function refusing<Result>(prefix: string, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    return fail(400, `${prefix}: ${messageOf(error)}`);
  }
}

export function filterOf(expression: string): (item: object) => boolean {
  if (expression === "") return () => true;
  const matches = refusing("failed to create result paginator: failed to read filter expression", () =>
    compileFilter(expression),
  );
  return (item) => refusing("failed to read result page", () => matches(item));
}

/** Applies `prefix`, `filter`, `reverse`, `next_token` and `per_page`. */
export function page<Row extends object>(
  request: Request,
  rows: readonly Row[],
  { name, token = name, view = served, isReversible = false }: Listing<Row>,
): readonly object[] {
  const [prefix = "", filter = "", start = ""] = ["prefix", "filter", "next_token"].map((key) => request.param(key));
  const matches = filterOf(filter);
  const direction = isReversible && request.param("reverse") === "true" ? -1 : 1;
  const size = Number(request.param("per_page"));
  const candidates = rows.filter(
    (row) => name(row).startsWith(prefix) && (start === "" || direction * compareText(token(row), start) >= 0),
  );
  const items: object[] = [];
  request.response.removeHeader("X-Nomad-NextToken");
  for (const row of candidates.sort((a, b) => direction * compareText(token(a), token(b)))) {
    const item = view(row);
    if (filter !== "" && !matches({ ...item, ...served(row) })) continue;
    if (size > 0 && items.length >= size) {
      request.response.setHeader("X-Nomad-NextToken", Buffer.from(token(row)).toString("latin1"));
      break;
    }
    items.push(item);
  }
  return items;
}

export function checkUuidPrefix(request: Request, noun: string): void {
  const digits = request.param("prefix").replaceAll("-", "");
  if (digits.length % 2 === 1)
    fail(500, `${noun} lookup failed: index error: Input (without hyphens) must be even length`);
  const [bad] = /[^\da-f]/i.exec(digits) ?? [];
  const code = bad?.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0");
  if (bad !== undefined)
    fail(500, `${noun} lookup failed: index error: Invalid UUID: encoding/hex: invalid byte: U+${code} '${bad}'`);
}

/** Lists records by creation, or by id if there is a prefix. */
export function pageByCreation<Row extends Indexed & { readonly ID: string }>(
  request: Request,
  rows: readonly Row[],
  view: (row: Row) => object = served,
): readonly object[] {
  const token = ({ ID, CreateIndex }: Row): string =>
    request.param("prefix") === "" ? `${String(CreateIndex).padStart(16, "0")}.${ID}` : ID;
  return page(request, rows, { name: ({ ID }) => ID, token, view, isReversible: true });
}

export function sortedById<Row extends { readonly ID: string }>(rows: readonly Row[]): readonly Row[] {
  return rows.toSorted((a, b) => compareText(a.ID, b.ID));
}
