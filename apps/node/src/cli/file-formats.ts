/** The file formats of `apply` and `delete`. The parsers of faces are imported only for their files. */
import {
  type FaceFile,
  type FaceFileFormat,
  type FaceFileReader,
  type FacePlugin,
  type FileResources,
  isFabricError,
  type ResourceFormat,
} from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import { defaultFormats, FormatInvalidError } from "@revoada/format";
import { decodeText, isEmptyBody, maxDocumentBytes } from "@revoada/format/internal";
import { ignore, shellWord, stringifyJson } from "@revoada/utils";
import { decodeLossyText } from "@revoada/utils/text";
import { withLineFeeds } from "../config/text-file.ts";
import { CliValueError } from "../errors.ts";
import type { Invocation } from "./command.ts";
import { readInput } from "./files.ts";

const manifestFormats = ["yaml", "json", "native"] as const;
const manifestPatterns = { yaml: /\.ya?ml$/i, json: /\.json$/i, native: /\.rvd$/i };

/** The name of a format of manifests, or a face's own format. */
type FileFormat = (typeof manifestFormats)[number] | FaceFileFormat;

export interface InputFile extends Pick<FaceFile, "source" | "path"> {
  readonly bytes: Uint8Array;
}

/** The resources of one file. */
export interface Manifest extends FileResources {
  /** The format in which they are stored. */
  readonly format: ResourceFormat;
  /** True for a face's own file format, whose objects have only a name and a `spec`. */
  readonly isConverted?: boolean;
  /** What its documents lack of the file. */
  readonly errors?: readonly string[];
  /** The text of a YAML file. */
  readonly yaml?: string;
  /** Set if the names of the resources are not final. */
  readonly chooseNames?: FaceFileReader["chooseNames"];
}

/** The values of `--format`. */
export function formatNames(plugins: readonly FacePlugin[]): readonly string[] {
  return [...manifestFormats, ...plugins.flatMap(({ files = [] }) => files.map(({ name }) => name))];
}

/** Recognises and decodes the files of one command. */
export class FileFormats {
  readonly #invocation: Invocation;
  readonly #ofFaces: readonly FaceFileFormat[];
  readonly #asked: FileFormat | undefined;
  readonly #readers = new Map<FaceFileFormat, FaceFileReader>();

  /** Throws `CLI_INVALID_VALUE` for an unknown `--format`. */
  constructor(invocation: Invocation, plugins: readonly FacePlugin[]) {
    const asked = invocation.value("format");
    this.#invocation = invocation;
    this.#ofFaces = plugins.flatMap(({ files = [] }) => files);
    this.#asked = manifestFormats.find((name) => name === asked) ?? this.#ofFaces.find(({ name }) => name === asked);
    if (asked === undefined || this.#asked !== undefined) return;
    const names = formatNames(plugins).join(", ");
    throw new CliValueError(`--format: expected one of ${names}, got ${describeValue(asked)}`);
  }

  ofPath(path: string): FileFormat | undefined {
    const ofFace = this.#ofFaces.find(({ pattern }) => pattern.test(path));
    return ofFace ?? manifestFormats.find((name) => manifestPatterns[name].test(path));
  }

  isReadWithParent(directory: string): boolean {
    return this.#ofFaces.some(({ directories }) => directories?.test(directory));
  }

  /** True for files that only look like resources by name, such as `nginx.conf`, `vars.hcl` or `Procfile.dev`. */
  isUnrelated(file: InputFile): boolean {
    const format = this.ofPath(file.path);
    if (typeof format !== "object" || (format.certainPaths ?? format.content) === undefined) return false;
    return !format.certainPaths?.test(file.path) && !format.content?.test(decodeLossyText(file.bytes));
  }

  /** Decodes a file by `--format`, its name or its content. A file with only comments has no documents. */
  async decode(file: InputFile): Promise<Manifest> {
    try {
      return await (this.#asked === undefined ? this.#decodeByName(file) : this.#decodeAs(file, this.#asked));
    } catch (error) {
      if (isEmptyBody(error)) return { source: file.source, format: "yaml", documents: [] };
      if (isComposeFile(file))
        throw new FormatInvalidError(
          file.source,
          `this is a Compose file. Use: revoada compose up -f ${file.source === "stdin" ? "-" : shellWord(file.source)}`,
        );
      throw isFabricError(error) || !(error instanceof Error)
        ? error
        : new FormatInvalidError(file.source, error.message);
    }
  }

  /** kubectl reads JSON and YAML whatever the name says, so the name decides only which error is shown and what else a file can be. */
  async #decodeByName(file: InputFile): Promise<Manifest> {
    const format = this.ofPath(file.path);
    if (format === undefined) return this.#decodeByContent(file);
    if (format === "json" || format === "yaml")
      return this.#decodeAs(file, format).catch((error: unknown) =>
        this.#decodeAs(file, format === "json" ? "yaml" : "json").catch(() => Promise.reject(error)),
      );
    const manifest = /apiVersion"?\s*:/.test(decodeLossyText(file.bytes))
      ? await this.#decodeManifest(file).catch(ignore("the file is then read in its own format"))
      : undefined;
    return manifest ?? this.#decodeAs(file, format);
  }

  #decodeManifest(file: InputFile): Promise<Manifest> {
    return this.#decodeAs(file, "json").catch(() => this.#decodeAs(file, "yaml"));
  }

  /** JSON and YAML come first, since a manifest can embed a file of any other format. */
  async #decodeByContent(file: InputFile): Promise<Manifest> {
    try {
      return await this.#decodeManifest(file);
    } catch (error) {
      const text = decodeLossyText(file.bytes);
      const format = this.#ofFaces.find(({ content }) => content?.test(text));
      if (format === undefined || /^kind:/m.test(text)) throw error;
      return this.#decodeAs(file, format);
    }
  }

  async #decodeAs(file: InputFile, format: FileFormat): Promise<Manifest> {
    if (typeof format === "object") return this.#convert(file, format);
    const { source, bytes } = file;
    const documents = defaultFormats().get(format).decode(bytes, source);
    return { source, format, documents, ...(format === "yaml" ? { yaml: decodeText(bytes, source) } : {}) };
  }

  async #convert(file: InputFile, format: FaceFileFormat): Promise<Manifest> {
    const { source, path, bytes } = file;
    const reader = this.#readers.get(format) ?? (await format.load());
    this.#readers.set(format, reader);
    const {
      warnings = [],
      errors = [],
      ...content
    } = await reader.read({
      source,
      path,
      text: withLineFeeds(format.isLossy ? decodeLossyText(bytes) : decodeText(bytes, source)),
      environment: this.#invocation.io.environment,
      namespace: this.#invocation.value("namespace"),
      variables: () => readVariables(this.#invocation),
    });
    const isConverted = "objects" in content;
    const json = defaultFormats().get("json");
    if (isConverted && content.objects.length === 0) return { source, format: "json", documents: [], errors };
    const documents = isConverted
      ? json.decode(Buffer.from(stringifyJson(content.objects)), source)
      : content.documents;
    return { source, format: "json", documents, isConverted, warnings, errors, chooseNames: reader.chooseNames };
  }
}

function isComposeFile(file: InputFile): boolean {
  const text = decodeLossyText(file.bytes);
  const hasServices = /^["']?(services|include)["']?\s*:/m.test(text) || /^\s*\{.*"services"\s*:\s*\{/s.test(text);
  return hasServices && !/^(kind|apiVersion)\s*:|"kind"\s*:/m.test(text);
}

async function readVariables(invocation: Invocation): ReturnType<FaceFile["variables"]> {
  const pairs = invocation.values("var").map((pair) => {
    const equals = pair.indexOf("=");
    if (equals < 1) throw new CliValueError(`--var: expected NAME=VALUE, got ${JSON.stringify(pair)}`);
    return [pair.slice(0, equals), pair.slice(equals + 1)] as const;
  });
  const files = invocation.values("var-file").map(async (source) => {
    const bytes = await readInput(invocation, source, maxDocumentBytes);
    return { source, text: withLineFeeds(decodeText(bytes, source)) };
  });
  return { values: Object.fromEntries(pairs), files: await Promise.all(files) };
}
