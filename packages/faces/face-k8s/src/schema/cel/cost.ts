/**
 * Charges CEL's work to the running budget. Beyond it, operations get empty operands, and the evaluation fails at its end. Throwing would not stop a loop:
 * `all` and `exists` absorb errors.
 */
import type { Environment } from "@marcbachmann/cel-js";
import { Budget } from "@revoada/format";

/** Charges steps. False once the budget is exceeded. */
export function afford(steps: number): boolean {
  return Budget.running?.afford(steps) ?? true;
}

function lengthOf(items: unknown): number {
  if (Array.isArray(items) || items instanceof Uint8Array) return items.length;
  if (items instanceof Map || items instanceof Set) return items.size;
  return typeof items === "object" && items !== null ? Object.keys(items).length : 0;
}

function iterated(items: unknown, stepsPerItem: bigint): unknown {
  return afford(0) && afford(lengthOf(items) * Number(stepsPerItem)) ? items : [];
}

function scanned(value: unknown): unknown {
  if (typeof value === "string") return afford(value.length / 4) ? value : "";
  if (value instanceof Uint8Array) return afford(value.length / 4) ? value : new Uint8Array();
  return Array.isArray(value) ? iterated(value, 1n) : value;
}

/** A list knows its size. Strings and maps have to be counted. */
function counted(value: unknown): unknown {
  if (Array.isArray(value)) return value;
  if (typeof value === "string") return scanned(value);
  return afford(0) && afford(4 * lengthOf(value)) ? value : {};
}

/** Adds the functions that macro expansion wraps around operands. */
export function addCosts(environment: Environment): void {
  environment
    .registerFunction("iterated_(dyn, int): dyn", iterated)
    .registerFunction("scanned_(A): A", scanned)
    .registerFunction("counted_(A): A", counted);
}
