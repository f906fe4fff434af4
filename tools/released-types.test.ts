import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { currentExports } from "./released-exports.ts";
import { currentTypes } from "./released-types-reader.ts";
import { brokenTypes, formatTypes, parseTypes, type Types } from "./released-types.ts";

/** Only the first five are exported by the package. */
const released = `
export interface Lamp { name: string; color?: "red" | "blue"; dim(level: number): void }
export type Order = { type: "on"; watts: number } | { type: "off" };
export class Room { constructor(options: Pick<Options, "timer">) {} look(): Report { return this.#x } #x }
export function wire(hook: (event: Event) => Answer, timeoutMs?: number): void {}
export abstract class Base { abstract start(): void }
export interface Options { timer: Timer; unused: string }
export interface Timer { afterMs: number }
export interface Report { lit: number }
export interface Event { at: number }
export interface Answer { ok: boolean }
`;

function typesOf(source: string): Types {
  const directory = mkdtempSync(join(tmpdir(), "revoada-types-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "a.ts"), `export { Base, type Lamp, type Order, Room, wire } from "./b.ts";`);
  writeFileSync(join(directory, "b.ts"), source);
  const manifest = { name: "@x/a", version: "1.0.0", exports: { ".": { "@revoada/source": "./a.ts" } } };
  const packages = [{ folder: ".", tags: [], manifest }];
  return currentTypes(directory, packages, currentExports(directory, packages));
}

function problemsAfter(from: string, to: string): readonly string[] {
  expect(released).toContain(from);
  return brokenTypes(parseTypes(formatTypes(typesOf(released))), typesOf(released.replaceAll(from, to)));
}

test.for([
  ["name: string;", "name: string; watts: number;", "Lamp.watts is new and required"],
  ["name: string;", "name: string; off(): void;", "Lamp.off is new and required"],
  ["name: string;", "", "Lamp.name was released and is gone"],
  ["name: string;", "name: number;", "Lamp.name no longer allows string"],
  ["color?:", "color:", "Lamp.color was released as optional"],
  [' | "blue"', "", 'Lamp.color no longer allows "blue"'],
  ["level: number", "level: number, ms: number", "Lamp.dim requires 2 arguments"],
  ['"off" }', '"off"; why: string }', "Order.why is new and required"],
  ["afterMs: number", "afterMs: number; unit: string", "Timer.unit is new and required"],
  ['"timer">', '"timer" | "unused">', "Room(0).unused is new and required"],
  ["lit: number", "", "Report.lit was released and is gone"],
  ["ok: boolean", "ok: boolean; why: string", "Answer.why is new and required"],
  ["name: string;", "name?: string;", "Lamp.name was released as required"],
  ["lit: number", "lit?: number", "Report.lit was released as required"],
  ["at: number", "at?: number", "Event.at was released as required"],
  ["lit: number", "lit: number | null", "Report.lit may now be null"],
  ["look(): Report", "look(): Report | undefined", "Room.look() may now be undefined"],
  ["event: Event", "event: Event | undefined", "wire(0)(0) may now be undefined"],
  ["interface Report { lit: number }", "type Report = { lit: number } | undefined", "Room.look() may now be undefined"],
  ["timeoutMs?:", "timeoutMs:", "wire requires 2 arguments"],
  ["abstract start(): void", "abstract start(): void; abstract stop(): void", "Base.abstract stop is new"],
] as const)("a change from %j to %j is reported", ([from, to, problem]) => {
  expect(problemsAfter(from, to)).toEqual([expect.stringContaining(problem)]);
});

test.for([
  ["name: string;", "name: string; watts?: number;"],
  ["afterMs: number", "afterMs?: number | undefined"],
  ["ok: boolean", "ok?: boolean"],
  [' | "blue"', ' | "blue" | undefined'],
  ["timeoutMs?: number", "timeoutMs?: number | null"],
  ["number): void }", "number): number | undefined }"],
  ['"blue"', '"blue" | "green"'],
  ["level: number", "level: number, ms?: number"],
  ["lit: number", "lit: number; dark: number"],
  ["at: number", "at: number; by: string"],
  ["unused: string", "unused: string; other: string"],
  ["look():", "leave(): void {} look():"],
  ["Timer", "Delay"],
  ["Timer { afterMs: number }", "Timer extends Span {} interface Span { afterMs: number }"],
] as const)("a change from %j to %j is compatible", ([from, to]) => {
  expect(problemsAfter(from, to)).toEqual([]);
});
