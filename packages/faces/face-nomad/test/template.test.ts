import { expect, test } from "vitest";
import { checkTemplate, MissingDependency, renderTemplate } from "../src/template/render.ts";

const service = (ID: string, Port: number, Tags: string[]) => ({
  ID,
  Port,
  Tags,
  ServiceName: "db",
  Address: "10.0.0.1",
  Datacenter: "dc1",
  NodeID: "n",
  JobID: "j",
  AllocID: ID,
  Namespace: "default",
});
const sources = {
  env: { PORT: "80" },
  nowMs: 86_400_000,
  services: () => [service("b", 2, ["replica"]), service("a", 1, ["primary"])],
  variables: () => [
    {
      Namespace: "default",
      Path: "nomad/jobs/j",
      Items: { user: "u", pass: "p" },
      CreateIndex: 1,
      ModifyIndex: 2,
      CreateTime: 0,
      ModifyTime: 0,
    },
  ],
  file: (path: string) => `content of ${path}`,
};

test.each([
  ['a \n{{- /* note */ -}}\n b {{ "}}" }} {{-3}}', "ab }} -3"],
  ['{{ env "PORT" | parseInt | subtract 1 | divide 2 }} {{ 1 | divide 2.0 }}', "39 0.5"],
  [
    '{{ range $i, $s := nomadService "db" }}{{ if $i }},{{ end }}{{ $s.Address }}:{{ .Port }}{{ end }}',
    "10.0.0.1:1,10.0.0.1:2",
  ],
  ['{{ (index (nomadService "replica.db") 0).Port }} {{ len (nomadService 1 "key" "db") }}', "2 1"],
  ['{{ range nomadService "none" }}x{{ else }}empty{{ end }}', "empty"],
  ["{{ range nomadServices }}{{ .Name }}{{ .Tags }}{{ end }}", "db[primary replica]"],
  [
    '{{ with nomadVar "nomad/jobs/j" }}{{ .user }} {{ .pass.Value | toUpper }} {{ toJSON . }} {{ .Keys }}{{ end }}',
    'u P {"pass":"p","user":"u"} [pass user]',
  ],
  ['{{ with nomadVar "nomad/jobs/j" }}[{{ .none }}{{ .none.Value }}]{{ or .none "default" }}{{ end }}', "[]default"],
  ['{{ "a:1,b:2" | splitToMap "," ":" }} {{ printf "%+03d" 1 }}', "map[a:1 b:2] +01"],
  ['{{ range nomadVarList "nomad" }}{{ .Path }}{{ end }} {{ nomadVarExists "x" }}', "nomad/jobs/j false"],
  ['{{ if and false (nomadVar "x") }}a{{ else if eq 2 1 2 }}b{{ else }}c{{ end }}', "b"],
  [
    "{{ $n := 0 }}{{ range loop 9 }}{{ if eq . 1 }}{{ continue }}{{ end }}{{ if gt . 3 }}{{ break }}{{ end }}{{ $n = add $n . }}{{ end }}{{ $n }}",
    "5",
  ],
  ['{{ define "t" }}<{{ . }}>{{ end }}{{ template "t" 1 }}{{ executeTemplate "t" "a" | toUpper }}', "<1><A>"],
  ['{{ printf "%03d|%-3s|%q|%.1f" 7 "a" "b\\n" 2.26 }}', '007|a  |"b\\n"|2.3'],
  ['{{ scratch.Set "k" (file "f") }}{{ scratch.Get "k" }} {{ timestamp }}', "content of f 1970-01-02T00:00:00Z"],
  ['{{ "a.b" | regexReplaceAll `(\\w)\\.` "${1}_" }} {{ (parseJSON "{}").constructor }}', "a_b <no value>"],
])("renders %j", (text, expected) => {
  expect(renderTemplate(text, sources)).toBe(expected);
});

test("custom delimiters leave the default ones as text", () => {
  expect(renderTemplate('{{ a }} [[ env "PORT" ]]', sources, { left: "[[", right: "]]" })).toBe("{{ a }} 80");
});

test("a missing variable is a dependency to wait for", () => {
  expect(() => renderTemplate('{{ nomadVar "x" }}', sources)).toThrow(MissingDependency);
});

test.each([
  ['\n{{ key "a" }}', ':2: function "key" needs Consul'],
  ['{{ with secret "a" }}{{ end }}', "needs Vault"],
  ["{{ toString }}", 'function "toString" not defined'],
  ["{{ if 1 }}", "unexpected EOF"],
  ["{{ end }}", 'unexpected "end"'],
  ["{{ 1", "unclosed action"],
])("checking %j fails with %s", (text, message) => {
  expect(() => checkTemplate(text)).toThrow(message);
});

test.each([
  ["{{ range 9999 }}{{ range 9999 }}{{ end }}{{ end }}", "steps"],
  ['{{ $s := "x" }}{{ range 40 }}{{ $s = print $s $s }}{{ end }}', "larger than"],
  ['{{ block "t" . }}{{ template "t" }}{{ end }}', "template depth"],
])("rendering %j stops at a limit", (text, message) => {
  expect(() => renderTemplate(text, sources)).toThrow(message);
});
