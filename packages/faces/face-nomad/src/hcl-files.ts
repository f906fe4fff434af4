import type { FaceFile, FaceFileContent } from "@revoada/fabric";
import { type HclBody, hclFormat, parseHcl } from "@revoada/format/hcl";

/** A file with a `job` block is a Nomad job. Any other holds resources. */
export async function read(file: FaceFile): Promise<FaceFileContent> {
  const { source, path, text, namespace } = file;
  const { blocks } = parseHcl(text, source);
  const { values, files } = await file.variables();
  const variableFiles = files.map((one) => parseHcl(one.text, one.source));
  const options = { variableFiles, variables: { ...inheritedVariables(file, variableFiles), ...values } };
  const declared = blocks.flatMap(({ type, labels, body }) =>
    type === "variables" ? [...body.attributes.keys()] : labels,
  );
  const warnings = Object.keys(values)
    .filter((name) => !declared.includes(name))
    .map((name) => `${source}: --var ${name} is not declared in this file`);
  if (!blocks.some(({ type }) => type === "job"))
    return { documents: hclFormat(options).decode(Buffer.from(text), source), warnings };
  const { objectsOfFile } = await import("./files.ts");
  return { objects: objectsOfFile(path, text, { ...options, source, namespace }), warnings };
}

/** As in Nomad, `--var` overrides `--var-file`, which overrides `NOMAD_VAR_name`. */
function inheritedVariables({ environment }: FaceFile, files: readonly HclBody[]): Record<string, string> {
  const inherited = Object.entries(environment).flatMap(([key, value = ""]) => {
    const name = /^NOMAD_VAR_(.+)/.exec(key)?.[1];
    return name === undefined || files.some(({ attributes }) => attributes.has(name)) ? [] : [[name, value] as const];
  });
  return Object.fromEntries(inherited);
}
