import { UnfitSetting } from "./unfit-setting.ts";

const maxEntries = 16;

/** Packages with their settings, as a file lists them (`- package: NAME`), or as texts such as `NAME?SETTING=VALUE`. */
export function parsePackages(
  value: unknown,
  plural: string,
  example: string,
): readonly { readonly package: string; readonly [name: string]: unknown }[] {
  const expected = `a package and its settings, such as ${example}`;
  const entries: readonly unknown[] = Array.isArray(value) ? value : [value];
  if (entries.length > maxEntries) throw new UnfitSetting(`at most ${maxEntries} ${plural}`, value);
  return entries.map((entry) => {
    const fields = typeof entry === "string" ? parseText(entry) : entry;
    if (typeof fields !== "object" || fields === null || Array.isArray(fields)) throw new UnfitSetting(expected, entry);
    const { package: name, ...settings } = fields as Readonly<Record<string, unknown>>;
    if (typeof name !== "string" || name === "") throw new UnfitSetting(expected, entry);
    return { ...settings, package: name };
  });
}

function parseText(text: string): Readonly<Record<string, unknown>> {
  const question = text.indexOf("?");
  if (question < 0) return { package: text };
  return { ...Object.fromEntries(new URLSearchParams(text.slice(question + 1))), package: text.slice(0, question) };
}
