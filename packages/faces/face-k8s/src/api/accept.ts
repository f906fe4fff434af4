import { remembered } from "./remembered.ts";
import { StatusError } from "./status.ts";

/** The negotiated encoding and transformation of a response. */
export interface ResponseFormat {
  readonly encoding: "json" | "yaml" | "protobuf";
  readonly as?: "Table" | "PartialObjectMetadata" | "PartialObjectMetadataList";
  /** The `meta.k8s.io` version of the transformation. */
  readonly asVersion?: string;
}

interface MediaRange {
  readonly type: string;
  readonly quality: number;
  readonly parameters: ReadonlyMap<string, string>;
}

const encodings: readonly (readonly [string, ResponseFormat["encoding"]])[] = [
  ["application/json", "json"],
  ["application/yaml", "yaml"],
  ["application/vnd.kubernetes.protobuf", "protobuf"],
];

/** The transformations that all kinds support. */
const transformations = new Set(["Table", "PartialObjectMetadata", "PartialObjectMetadataList"]);

/** The media ranges of an Accept header (RFC 9110 §12.5.1), best first. */
export const mediaRanges: (header: string) => readonly MediaRange[] = remembered(parseMediaRanges);

function parseMediaRanges(header: string): readonly MediaRange[] {
  return header
    .split(",")
    .map((clause) => {
      const [type = "", ...rest] = clause.split(";").map((part) => part.trim());
      const parameters = new Map(
        rest.map((part) => {
          const [name = "", value = ""] = part.split("=", 2);
          return [name.toLowerCase(), value] as const;
        }),
      );
      const quality = Number(parameters.get("q") ?? "1");
      return { type: type.toLowerCase(), quality: Number.isNaN(quality) ? 0 : quality, parameters };
    })
    .filter((range) => range.type !== "" && range.quality > 0)
    .sort((one, other) => other.quality - one.quality);
}

function covers(range: string, type: string): boolean {
  return range === "*/*" || range === type || (range.endsWith("/*") && type.startsWith(range.slice(0, -1)));
}

function answerOf(range: MediaRange): ResponseFormat | undefined {
  const encoding = encodings.find(([type]) => covers(range.type, type))?.[1];
  if (encoding === undefined) return undefined;
  const as = range.parameters.get("as");
  if (as === undefined) return { encoding };
  const version = range.parameters.get("v") ?? "";
  const isKnown =
    transformations.has(as) &&
    range.parameters.get("g") === "meta.k8s.io" &&
    (version === "v1" || version === "v1beta1");
  return isKnown ? { encoding, as: as as NonNullable<ResponseFormat["as"]>, asVersion: version } : undefined;
}

const answersOf = remembered((header) => mediaRanges(header).flatMap((range) => answerOf(range) ?? []));

/** The 406 error. */
export function notAcceptable(): StatusError {
  const types = encodings.map(([type]) => type).join(", ");
  return new StatusError(406, "NotAcceptable", `only the following media types are accepted: ${types}`);
}

/**
 * Negotiates the response format, preferring JSON and YAML to protobuf, which is slower to encode here. Throws a 406 if
 * no media type is supported. `transforms` is false for objects that are neither tables nor metadata, such as reviews.
 */
export function negotiate(
  header: string | undefined,
  { transforms = true }: { readonly transforms?: boolean } = {},
): ResponseFormat {
  if (header === undefined || header === "") return { encoding: "json" };
  const answers = transforms ? answersOf(header) : answersOf(header).filter(({ as }) => as === undefined);
  const [first] = answers;
  if (first === undefined) throw notAcceptable();
  if (first.encoding !== "protobuf") return first;
  return answers.find((answer) => answer.encoding !== "protobuf" && answer.as === first.as) ?? first;
}
