/** The pages that are made from the API: the list of the narrow interfaces, one for each, and the list of exports. */
import { DeclarationReflection, ReflectionKind, type SomeType } from "typedoc";
import { readSource } from "../../tools/workspace.ts";
import type { Api } from "./api.ts";
import { entryPoints } from "./entry-points.ts";
import { interfaceGroups, type NarrowInterface } from "./interfaces.ts";
import { pageFileOf } from "./paths.ts";

const codeBlock = (code: string): string => `~~~ts\n${code.trim()}\n~~~`;
const list = (items: readonly string[]): string => items.map((item) => `- ${item}`).join("\n");
const firstSentence = (text: string): string => text.replaceAll("\n", " ").replace(/\.\s.*/, ".");

/** The declarations that a value of this type implements, once it is awaited. */
function supertypes(type: SomeType | undefined): readonly DeclarationReflection[] {
  if (type?.type === "intersection") return type.types.flatMap(supertypes);
  if (type?.type !== "reference") return [];
  if (type.name === "Promise") return supertypes(type.typeArguments?.[0]);
  const { reflection } = type;
  return reflection instanceof DeclarationReflection ? [reflection, ...basesOf(reflection)] : [];
}

function basesOf({ extendedTypes = [], implementedTypes = [], type }: DeclarationReflection) {
  return [...extendedTypes, ...implementedTypes, type].flatMap(supertypes);
}

/** The exported classes and constants that implement an interface, and the functions that return it or its factory. */
function implementations(api: Api, target: DeclarationReflection): string {
  const found = api.exports.filter((one) => {
    if (one.isDeprecated() || one.kindOf([ReflectionKind.Interface, ReflectionKind.TypeAlias])) return false;
    const types = one.signatures?.flatMap(({ type }) => supertypes(type)) ?? basesOf(one);
    return types.some((type) => type.name === target.name || type.name === `${target.name}Factory`);
  });
  if (found.length === 0) throw new Error(`no public export implements ${target.name}`);
  return list(found.map((one) => `${api.linkTo(one)} in \`${one.parent?.name}\`. ${firstSentence(api.describe(one))}`));
}

/** The contract of `LogStore` is `logStoreContract`. Listing its cases creates no fixture. */
async function contractTests(api: Api, name: string): Promise<string> {
  const kit = api.exports.find((one) => one.name.toLowerCase() === `${name.toLowerCase()}contract`);
  if (kit === undefined) return "This interface has no contract tests.";
  const module = await import(api.syntaxOf(kit).getSourceFile().fileName);
  const cases: readonly { readonly name: string }[] = module[kit.name]();
  const fixture = api.exports.find((one) => one.name === `${name}Fixture`);
  return [
    `${api.linkTo(kit)} works with any test runner. You write \`create\`, which returns a new ${fixture ? api.linkTo(fixture) : `\`${name}\``}.`,
    codeBlock(
      `import { ${kit.name} } from "${kit.parent?.name}";\n\nfor (const { name, run } of ${kit.name}(create)) test(name, run);`,
    ),
    `::: details The ${cases.length} cases\n${list(cases.map((one) => one.name))}\n:::`,
  ].join("\n\n");
}

function exampleOf({ name, guide, example }: NarrowInterface): string {
  if ("file" in example) return `From \`${example.file}\`:\n\n${codeBlock(readSource(example.file))}`;
  const blocks = [...readSource(guide).matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code = ""]) => code);
  const found = blocks.find((code) => code.includes(example.mentions));
  if (found === undefined) throw new Error(`${guide} has no example of ${name}: update site/src/interfaces.ts`);
  return codeBlock(found);
}

/** Each member with its signature and its comment, in the order of the source. */
function membersOf(api: Api, { children = [] }: DeclarationReflection): readonly string[] {
  return children
    .filter((member) => !member.isDeprecated())
    .toSorted((a, b) => api.syntaxOf(a).pos - api.syntaxOf(b).pos)
    .flatMap((member) => {
      const signature = api.syntaxOf(member).getText().replaceAll("\n  ", "\n");
      return [`### ${member.name}`, api.describe(member), codeBlock(signature)];
    });
}

/** TypeDoc leaves out the members that an interface inherits from the language. */
function disposalOf(target: DeclarationReflection): readonly string[] {
  const bases = [target, ...basesOf(target)].flatMap(({ extendedTypes = [] }) => extendedTypes);
  if (!bases.some((type) => type.type === "reference" && type.name === "AsyncDisposable")) return [];
  return ["### Symbol.asyncDispose", "Releases what it holds.", codeBlock("[Symbol.asyncDispose](): Promise<void>;")];
}

async function interfacePage(api: Api, entry: NarrowInterface): Promise<string> {
  const { name, purpose, guide } = entry;
  const named = api.exports.filter((one) => one.name === name && one.kindOf(ReflectionKind.Interface));
  const target = named.find(({ parent }) => parent?.name === "@revoada/fabric") ?? named[0];
  if (target === undefined) throw new Error(`${name} is not a public interface: update site/src/interfaces.ts`);
  return [
    `# ${name}`,
    `Use it to ${purpose}. [The guide](/${pageFileOf(guide)}) has more.`,
    codeBlock(`import type { ${name} } from "${target.parent?.name}";`),
    api.describe(target),
    "## Example",
    exampleOf(entry),
    "## Members",
    `The reference of ${api.linkTo(target)} links to each type.`,
    ...membersOf(api, target),
    ...disposalOf(target),
    "## Implementations",
    implementations(api, target),
    "## Contract tests",
    await contractTests(api, name),
  ].join("\n\n");
}

function interfacesPage(): string {
  const tables = Object.entries(interfaceGroups).map(([title, group]) => {
    const rows = group.map(({ name, purpose }) => `| ${purpose} | [\`${name}\`](/interfaces/${name}.md) |`);
    return [`## ${title}\n`, "| to | use |", "|---|---|", ...rows].join("\n");
  });
  return [
    "# Interfaces",
    "Each part of Revoada stands behind one of the interfaces below. Implement one to add a feature or to replace a layer.",
    ...tables,
  ].join("\n\n");
}

/** It names every export, so that the search of the manual finds them. */
function exportsPage(api: Api): string {
  const plumbing = entryPoints().filter(({ isPlumbing }) => isPlumbing);
  const sections = api.modules.flatMap((module) => {
    const current = (module.children ?? []).filter((one) => !one.isDeprecated());
    const links = current.map((one) => api.linkTo(one.isReference() ? one.getTargetReflectionDeep() : one));
    return [
      `## ${module.name}`,
      `${api.linkTo(module)}: ${firstSentence(api.describe(module))}`,
      `::: details Exports (${links.length})\n${links.join(", ")}\n:::`,
    ];
  });
  return [
    "# API reference",
    "The entry points of all packages. To write a plugin, begin with [the interfaces](/interfaces/index.md).",
    ...sections,
    "## Plumbing",
    "These entry points connect Revoada's own packages. They are exported with their types, but left out of this reference.",
    list(plumbing.map(({ specifier }) => `\`${specifier}\``)),
  ].join("\n\n");
}

/** The Markdown of each page, by its file on the site. */
export async function apiPages(api: Api): Promise<ReadonlyMap<string, string>> {
  const pages = new Map([
    ["interfaces/index.md", interfacesPage()],
    ["reference/index.md", exportsPage(api)],
  ]);
  for (const entry of Object.values(interfaceGroups).flat())
    pages.set(`interfaces/${entry.name}.md`, await interfacePage(api, entry));
  return pages;
}
