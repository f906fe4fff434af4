/** The load generator of one system. Its parent controls it over IPC. */
import { type LoadOptions, type LoadResult, runBurst, runCallers } from "../load.ts";
import { type Access, type Calls, callsOf, type Verb } from "./clients.ts";

let calls: Calls = {};
const serials = new Map<Verb, number>();

function callNext(verb: Verb): Promise<unknown> {
  const call = calls[verb];
  if (call === undefined) throw new Error(`this client cannot ${verb}`);
  const serial = serials.get(verb) ?? 0;
  serials.set(verb, serial + 1);
  return call(serial);
}

export async function connect(access: Access): Promise<void> {
  calls = await callsOf(access);
}

export function burst(verb: Verb, count: number, callers: number): Promise<number> {
  return runBurst(count, callers, () => callNext(verb));
}

export function load(verb: Verb, options: LoadOptions): Promise<LoadResult> {
  return runCallers(options, () => callNext(verb));
}
