import { builtinFaces } from "../builtins.ts";
import { UnfitSetting } from "./unfit-setting.ts";

/** One entry of the setting `faces`: a package and the settings of its face. */
export interface FaceSetting {
  readonly package: string;
  /** `false` loads all of the face but its API. */
  readonly serve?: unknown;
  readonly [name: string]: unknown;
}

const expected = "a package and its settings, such as kubernetes?listen=127.0.0.1:6443";
const maxFaces = 16;

/** Faces as a file lists them (`- package: kubernetes`), or as texts such as `kubernetes?listen=127.0.0.1:6443`. */
export function parseFaces(value: unknown): readonly FaceSetting[] {
  const entries: readonly unknown[] = Array.isArray(value) ? value : [value];
  if (entries.length > maxFaces) throw new UnfitSetting(`at most ${maxFaces} faces`, value);
  return entries.map((entry) => {
    const face = typeof entry === "string" ? parseText(entry) : entry;
    if (typeof face !== "object" || face === null || Array.isArray(face)) throw new UnfitSetting(expected, entry);
    const { package: name, ...settings } = face as Readonly<Record<string, unknown>>;
    if (typeof name !== "string" || name === "") throw new UnfitSetting(expected, entry);
    return { ...settings, package: builtinFaces.find((builtin) => builtin.name === name)?.package ?? name };
  });
}

function parseText(text: string): Readonly<Record<string, unknown>> {
  const question = text.indexOf("?");
  if (question < 0) return { package: text };
  return { ...Object.fromEntries(new URLSearchParams(text.slice(question + 1))), package: text.slice(0, question) };
}
