/** Reads the public API from the sources with TypeDoc, and renders its reference. */
import { join } from "node:path";
import {
  Application,
  Converter,
  type DeclarationReflection,
  KindRouter,
  Reflection,
  ReflectionKind,
  TSConfigReader,
  type TypeScript,
} from "typedoc";
import { root } from "../../tools/workspace.ts";
import { type EntryPoint, entryPoints } from "./entry-points.ts";
import { base, outputFolder, siteFolder } from "./paths.ts";

export interface Api {
  readonly modules: readonly DeclarationReflection[];
  /** Each export once, under one of the entry points that have it. */
  readonly exports: readonly DeclarationReflection[];
  syntaxOf(reflection: Reflection): TypeScript.Declaration;
  /** A Markdown link into the reference, for a page that is one folder deep. */
  linkTo(reflection: Reflection): string;
  /** The doc comment without its tags, as Markdown. */
  describe(reflection: DeclarationReflection): string;
  render(): Promise<void>;
}

/** TypeDoc lists a name under the first entry point that exports it, so those that re-export others come last. */
function rank({ specifier }: EntryPoint): number {
  if (specifier.startsWith("@revoada/fabric")) return 0;
  return specifier === "@revoada/cluster" ? 2 : 1;
}

function configure(sources: string[]): Promise<Application> {
  return Application.bootstrap(
    {
      name: "Revoada API",
      entryPoints: sources,
      tsconfig: join(siteFolder, "tsconfig.api.json"),
      // The workspace's own compiler checks the types.
      skipErrorChecking: true,
      excludeExternals: true,
      excludeInternal: true,
      disableSources: true,
      readme: "none",
      hideGenerator: true,
      includeHierarchySummary: false,
      navigation: { includeFolders: false },
      navigationLinks: { Interfaces: base, Manual: `${base}docs/` },
      favicon: join(siteFolder, "public/favicon.svg"),
      logLevel: "Warn",
    },
    [new TSConfigReader()],
  );
}

export async function readApi(): Promise<Api> {
  const entries = entryPoints()
    .filter(({ isPlumbing }) => !isPlumbing)
    .toSorted((a, b) => rank(a) - rank(b));
  const specifiers = new Map(entries.map(({ source, specifier }) => [join(root, source), specifier]));
  const typedoc = await configure([...specifiers.keys()]);
  const syntax = new Map<Reflection, TypeScript.Declaration>();
  typedoc.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    const node = context.getSymbolFromReflection(reflection)?.declarations?.[0];
    if (node === undefined) return;
    syntax.set(reflection, node);
    if (reflection.kindOf(ReflectionKind.Module))
      reflection.name = specifiers.get(node.getSourceFile().fileName) ?? reflection.name;
  });
  const project = await typedoc.convert();
  if (project === undefined) throw new Error("TypeDoc cannot read the sources");

  const router = new KindRouter(typedoc);
  router.buildPages(project);
  const linkTo = (reflection: Reflection): string =>
    `[\`${reflection.name}\`](../api/${router.getFullUrl(reflection)})`;
  const modules = project.children ?? [];
  return {
    modules,
    exports: modules.flatMap(({ children = [] }) => children).filter((one) => !one.isReference()),
    linkTo,
    syntaxOf(reflection) {
      const node = syntax.get(reflection);
      if (node === undefined) throw new Error(`${reflection.name} has no declaration`);
      return node;
    },
    describe({ comment, signatures }) {
      const parts = (comment ?? signatures?.[0]?.comment)?.summary ?? [];
      return parts
        .map((part) =>
          part.kind === "inline-tag" && part.target instanceof Reflection ? linkTo(part.target) : part.text,
        )
        .join("");
    },
    async render() {
      await typedoc.generateDocs(project, join(outputFolder, "api"));
      if (typedoc.logger.hasErrors()) throw new Error("TypeDoc cannot write the API reference");
    },
  };
}
