/** The parsers of text and bytes, each with the pieces that its inputs are generated from. */
import { isFabricError } from "../../packages/fabric/src/errors.ts";
import { parseCall } from "../../packages/faces/face-bare-metal/src/api/xml-rpc.ts";
import { groupsOfConfig } from "../../packages/faces/face-bare-metal/src/config/config-file.ts";
import { parseEnvFile } from "../../packages/faces/face-bare-metal/src/config/env-file.ts";
import { groupsOfProcfile } from "../../packages/faces/face-bare-metal/src/config/procfile.ts";
import { decodeProtobuf } from "../../packages/faces/face-k8s/src/schema/protobuf-decode.ts";
import { parseJobspec } from "../../packages/faces/face-nomad/src/jobspec/parse.ts";
import { parseEnvironment } from "../../packages/faces/face-nomad/src/template/environment.ts";
import { MissingDependency, renderTemplate } from "../../packages/faces/face-nomad/src/template/render.ts";
import { TemplateError } from "../../packages/faces/face-nomad/src/template/scan.ts";
import { decodeMessage, encodeMessage } from "../../packages/faces/face-systemd/src/bus/wire.ts";
import { nextElapseMs } from "../../packages/faces/face-systemd/src/unit-file/calendar.ts";
import { readDefinition } from "../../packages/faces/face-systemd/src/unit-file/definition.ts";
import { expandArguments, parseEnvironmentFile } from "../../packages/faces/face-systemd/src/unit-file/environment.ts";
import { SettingError } from "../../packages/faces/face-systemd/src/unit-file/words.ts";
import { jsonFormat } from "../../packages/layers/format/src/json.ts";
import { yamlFormat } from "../../packages/layers/format/src/yaml.ts";

/** The input `before + repeated × n + after`. */
export type Family = readonly [before: string, repeated: string, after: string];

export interface Grammar {
  readonly name: string;
  parse(text: string): unknown;
  /** Default: any error of Revoada. */
  readonly isTyped?: (error: unknown) => boolean;
  readonly tokens: readonly string[];
  /** Valid text around a hole, which is marked by `…`. */
  readonly frames: readonly string[];
  /** Families that are easy to get wrong. */
  readonly families: readonly Family[];
}

const words = (text: string): string[] => text.split(/\s+/);
const common = [" ", "\n", "\t", "\r", "a", "1", '"', "'", "\\", "é", "\0", "\u2028"];
const sources = { env: {}, nowMs: 0, services: () => [], variables: () => [], file: () => "" };
const yamlHead = "kind: A\nname: a\nv: ";
const hclHead = 'job "j" {\nmeta {\na = ';
const program = "[program:a]\ncommand=true\n";
const service = "[Service]\nExecStart=/bin/true\n";
const call = "<methodCall><methodName>a</methodName><params><param><value>";

function readUnit(text: string): void {
  const name = text.startsWith("[Timer]") ? "a.timer" : `${"n".repeat(200)}.service`;
  const { settings } = readDefinition(name, [{ path: name, text }]);
  for (const command of settings.ExecStart.slice(0, 3)) expandArguments(command, settings.Environment);
  for (const calendar of settings.calendars) nextElapseMs(calendar, 0);
}

/** The text up to `|` is the signature of a call, and the rest its body. */
function readMessage(text: string): unknown {
  const [signature = "", ...body] = text.split("|");
  const placeholder = "y".repeat(Math.min(255, signature.length));
  const valid = encodeMessage({ type: 1, serial: 1, signature: placeholder, body: Array.from(placeholder, () => 0) });
  const header = valid.subarray(0, valid.length - placeholder.length);
  header.write(signature.slice(0, 255), header.lastIndexOf(`${placeholder}\0`), "latin1");
  return decodeMessage(Buffer.concat([header, Buffer.from(body.join("|"), "latin1")]));
}

function field(number: number, content: string): string {
  const varint = (value: number): string =>
    value < 128 ? String.fromCharCode(value) : String.fromCharCode((value & 127) | 128) + varint(value >> 7);
  return varint((number << 3) | 2) + varint(content.length) + content;
}

/** The first character is the number of the Pod's field that holds the rest. */
function readPod(text: string): unknown {
  const pod = field(text.charCodeAt(0) & 3, text.slice(1));
  return decodeProtobuf(Buffer.from(`k8s\0${field(1, field(1, "v1") + field(2, "Pod"))}${field(2, pod)}`, "latin1"));
}

export const grammars: readonly Grammar[] = [
  {
    name: "YAML",
    parse: (text) => yamlFormat().decode(Buffer.from(text), "a.yaml"),
    tokens: [...common, ...words("[ ] { } , : - ? # & * ! | > &a *a !!str << --- ... . e _ 0x"), ": ", "- ", "\n  "],
    frames: ["…", `${yamlHead}…`, `${yamlHead}[…]`, `${yamlHead}"…"`, `${yamlHead}|\n …`, `${yamlHead}\n…\nb: 1`],
    families: [
      [yamlHead, "[", ""],
      [yamlHead, "1", "x"],
      [`${yamlHead}a`, " ", "b"],
      [`${yamlHead}\n`, "- ", "a"],
    ],
  },
  {
    name: "JSON",
    parse: (text) => jsonFormat().decode(Buffer.from(text), "a.json"),
    tokens: [...common, ...words('[ ] { } , : - . e null "a": \\u00')],
    frames: ["…", '{"kind":"A","name":"a","v":…}', '{"kind":"A","name":"a","v":"…"}'],
    families: [['{"kind":"A","name":"a","v":', "[", ""]],
  },
  {
    name: "HCL",
    parse: (text) => parseJobspec(text),
    tokens: [
      ...common,
      ...words("[ ] { } ( ) , : ? = + - ! . .* [*] ${ %{ ~} $ # /* */ <<E E for in if try( upper( x"),
    ],
    frames: [
      "…",
      `${hclHead}…\n}\n}`,
      `${hclHead}"…"\n}\n}`,
      `${hclHead}<<-E\n…\nE\n}\n}`,
      `${hclHead}strlen("…")\n}\n}`,
    ],
    families: [
      [hclHead, "(", ""],
      [`${hclHead}1`, "+1", "\n}\n}"],
      [`${hclHead}strlen("`, "éé", '")\n}\n}'],
      [`${hclHead}regex_replace("`, "a", '", "a*b|a", "")\n}\n}'],
      [`${hclHead}regex_replace("a", "`, "a{1000}", '", "")\n}\n}'],
      ['job "j" {\n', 'task "t" {}\nsecret "s" {}\n', "}"],
    ],
  },
  {
    name: "templates",
    parse: (text) => renderTemplate(text, sources),
    isTyped: (error) => error instanceof TemplateError || error instanceof MissingDependency,
    tokens: [
      ...common,
      ...words("{{ }} {{- -}} ( ) | . .a $a := , ` /* */ {{end}} {{else}} print len %"),
      "{{if 1}}",
      "{{range 3}}",
      "{{else if 0}}",
    ],
    frames: ["…", "{{…}}", "{{print …}}", '{{printf "…"}}', "{{if 0}}…{{end}}", '{{"…" | parseJSON | toYAML}}'],
    families: [
      ["", "{{if 1}}", ""],
      ["{{if 0}}", "{{else if 0}}", "{{end}}"],
      ["{{", "(", ""],
      ['{{range 9999}}{{regexMatch "[ab]{1000}c" "', "a", '"}}{{end}}'],
      ['{{"', "1", 'x" | toYAML}}'],
      ['{{"', "[", '" | parseJSON}}'],
    ],
  },
  {
    name: "environment templates",
    parse: parseEnvironment,
    isTyped: (error) => error instanceof TemplateError,
    tokens: [...common, "=", "#", "export"],
    frames: ["…", "A=…", "A=…b"],
    families: [
      ["A=b", " ", "c"],
      ['A="', '\\"', "b"],
    ],
  },
  {
    name: "units",
    parse: readUnit,
    isTyped: (error) => error instanceof SettingError,
    tokens: [
      ...common,
      ...words("= ; # [ ] % %n $ ${ } $A - / , .. * : ~ \\x41 s"),
      "\\\n",
      "\nExecStartPre=a",
      "\nEnvironment=",
      "\nConditionHost=a",
      "\nAssertHost=",
    ],
    frames: [
      "…",
      `${service}…`,
      `${service}Environment=A=…`,
      "[Service]\nExecStart=/bin/a …",
      "[Timer]\nOnCalendar=…",
      `${service}RestartSec=…`,
    ],
    families: [
      ["[Service]\nExecStart=/bin/a ", "${", ""],
      ["[Service]\nExecStart=/bin/a ", "%n", ""],
      [`[Service]\nEnvironment=A=${"a".repeat(30_000)}\nExecStart=/bin/a `, "${A}", ""],
      ["[Timer]\nOnCalendar=*-02-", "30,", "30"],
      ["[Timer]\n", "OnCalendar=*-02-30\n", ""],
    ],
  },
  {
    name: "environment files of units",
    parse: parseEnvironmentFile,
    tokens: [...common, "=", "#", ";", "A="],
    frames: ["…", "A=…", "A=…b"],
    families: [["", "\r", ""]],
  },
  {
    name: "INI",
    parse: (text) => groupsOfConfig("/nowhere/a.conf", text, {}),
    tokens: [...common, ...words("[ ] = : ; # , % %( )s %(here)s %(ENV_A)s A="), "\n a", "\n[program:a]\n"],
    frames: [
      "…",
      `${program}…`,
      `${program}environment=…`,
      "[program:a]\ncommand=…",
      `${program}[group:g]\nprograms=…`,
    ],
    families: [
      [program, " a\n", ""],
      [`${program}directory=`, "%(", ""],
      [`${program}environment=A=`, " ", '"'],
      [`${program}environment=A=${"a".repeat(50_000)}\ndirectory=`, "%(ENV_A)s", ""],
      [`${program}numprocs=256\nprocess_name=%(process_num)d\n[group:g]\nprograms=`, "a,", ""],
    ],
  },
  {
    name: "Procfiles",
    parse: (text) => groupsOfProcfile("/nowhere/Procfile", text),
    tokens: [...common, ":", "#", "web:"],
    frames: ["…", "web: …"],
    families: [["web:", " ", "a\u2028b"]],
  },
  {
    name: ".env files",
    parse: parseEnvFile,
    tokens: [...common, "=", "#", "A=", "export "],
    frames: ["…", "A=…", 'A="…"'],
    families: [["", 'A="\n', ""]],
  },
  {
    name: "XML-RPC",
    parse: parseCall,
    tokens: [
      ...common,
      ...words("< > </ /> & ; &amp; &#1; = <a> </a> <a/> <!-- --> <![CDATA[ ]]> <? ?> <!DOCTYPE <array><data><value>"),
    ],
    frames: ["…", `${call}…</value></param></params></methodCall>`, "<methodCall …/>"],
    families: [
      [call, "<a>", ""],
      [call, "\r", "</value>"],
      [call, "<a><!--</a>-->", ""],
      [call, '<a b="/>">', ""],
      [call, "<array><data><value>", ""],
    ],
  },
  {
    name: "D-Bus",
    parse: readMessage,
    isTyped: (error) => error instanceof SyntaxError,
    tokens: [...words("a ( ) { } y s v g t |"), "\0", "\0\0\0\0", "\x01v\0", "\x01\0\0\0", "\xff", "\x02a(\0"],
    frames: ["…", "…|\x10\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", "v|…", "a(yv)|\xff\xff\xff\0…", "as|\xff\xff\xff\0…"],
    families: [
      ["v|", "\x01v\0", ""],
      ["a)(|\xff\xff\0\0", "\0", ""],
    ],
  },
  {
    name: "protobuf",
    parse: readPod,
    tokens: [
      "\0",
      "\x01",
      "\x08",
      "\x0a",
      "\x0b",
      "\x0d",
      "\x12",
      "\x80",
      "\xff",
      "\x12\0",
      field(2, field(8, field(1, field(2, "\x0a\x011")))),
      field(8, "\x08\xff\xff\xff\xff\xff\xff\xff\x7f"),
      field(11, field(1, "a")),
    ],
    frames: ["\x01…", "\x02…", "\x03…"],
    families: [
      ["\x02", "\x80", ""],
      ["\x02", "\x0b", ""],
    ],
  },
];

export function isTypedBy({ isTyped }: Grammar): (error: unknown) => boolean {
  return isTyped ?? ((error) => isFabricError(error));
}
