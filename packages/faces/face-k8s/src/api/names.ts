/** Name validation. Each check returns Kubernetes' error messages, or none. */

const label = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
const subdomain = `${label}(\\.${label})*`;
const qualifiedPart = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]";
const labelValue = `(${qualifiedPart})?`;

function whole(pattern: string): RegExp {
  return new RegExp(`^(?:${pattern})$`);
}

const labelPattern = whole(label);
const subdomainPattern = whole(subdomain);
const qualifiedPattern = whole(qualifiedPart);
const labelValuePattern = whole(labelValue);
const dns1035 = "[a-z]([-a-z0-9]*[a-z0-9])?";
const dns1035Pattern = whole(dns1035);
const configKey = "[-._a-zA-Z0-9]+";
const configKeyPattern = whole(configKey);

/** Formats a rule with its pattern and space-separated examples. */
function ruleText(rule: string, pattern: string, examples: string): string {
  const shown = examples
    .split(" ")
    .map((example) => `'${example}', `)
    .join(" or ");
  return `${rule} (e.g. ${shown}regex used for validation is '${pattern}')`;
}

const tooLong = (length: number): string => `must be no more than ${length} characters`;

/** Validates a name. `isPrefix` is true for a `generateName`. */
export type NameCheck = (name: string, isPrefix?: boolean) => readonly string[];

/** A prefix may end in a dash, since random characters follow. */
function completed(name: string, isPrefix: boolean | undefined): string {
  return isPrefix === true && name.endsWith("-") && name.length > 1 ? `${name.slice(0, -1)}a` : name;
}

/** A DNS label, RFC 1123. */
export const checkLabelName: NameCheck = (given, isPrefix) => {
  const name = completed(given, isPrefix);
  const errors = name.length > 63 ? [tooLong(63)] : [];
  if (labelPattern.test(name)) return errors;
  if (subdomainPattern.test(name)) return [...errors, "must not contain dots"];
  const rule =
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character";
  return [...errors, ruleText(rule, label, "my-name 123-abc")];
};

/** A DNS subdomain, RFC 1123. Most kinds use it. */
export const checkSubdomainName: NameCheck = (given, isPrefix) => {
  const name = completed(given, isPrefix);
  const errors = name.length > 253 ? [tooLong(253)] : [];
  if (subdomainPattern.test(name)) return errors;
  const rule =
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character";
  return [...errors, ruleText(rule, subdomain, "example.com")];
};

/** A DNS label that begins with a letter, RFC 1035. */
export const checkDns1035Name: NameCheck = (given, isPrefix) => {
  const name = completed(given, isPrefix);
  const errors = name.length > 63 ? [tooLong(63)] : [];
  if (dns1035Pattern.test(name)) return errors;
  const rule =
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character";
  return [...errors, ruleText(rule, dns1035, "my-name abc-123")];
};

/** Any valid path segment. Roles use it. */
export const checkPathSegment: NameCheck = (name) => {
  if (name === "." || name === "..") return [`may not be '${name}'`];
  return ["/", "%"].filter((one) => name.includes(one)).map((one) => `may not contain '${one}'`);
};

/** The key of a label or of an annotation: `[prefix/]name`. */
export function checkQualifiedName(key: string): readonly string[] {
  const parts = key.split("/");
  const rule =
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character";
  if (parts.length > 2) {
    const text = ruleText(`a valid label key ${rule}`, qualifiedPart, "MyName my.name 123-abc");
    return [`${text} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`];
  }
  const errors: string[] = [];
  const name = parts.at(-1) as string;
  if (parts.length === 2) {
    const prefix = parts[0] as string;
    if (prefix === "") errors.push("prefix part must be non-empty");
    else errors.push(...checkSubdomainName(prefix).map((fault) => `prefix part ${fault}`));
  }
  if (name === "") errors.push("name part must be non-empty");
  else if (name.length > 63) errors.push(`name part ${tooLong(63)}`);
  if (!qualifiedPattern.test(name)) errors.push(`name part ${ruleText(rule, qualifiedPart, "MyName my.name 123-abc")}`);
  return errors;
}

/** The value of a label. */
export function checkLabelValue(value: string): readonly string[] {
  const errors = value.length > 63 ? [tooLong(63)] : [];
  if (labelValuePattern.test(value)) return errors;
  const rule =
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character";
  return [...errors, ruleText(rule, labelValue, "MyValue my_value 12345")];
}

/** The key of a ConfigMap or of a Secret. */
export function checkConfigKey(key: string): readonly string[] {
  const errors = key.length > 253 ? [tooLong(253)] : [];
  if (!configKeyPattern.test(key)) {
    const rule = "a valid config key must consist of alphanumeric characters, '-', '_' or '.'";
    errors.push(ruleText(rule, configKey, "key.name KEY_NAME key-name"));
  }
  if (key === "." || key === "..") errors.push(`must not be '${key}'`);
  else if (key.startsWith("..")) errors.push("must not start with '..'");
  return errors;
}

/** An HTTP header name. */
export function checkHeaderName(name: string): readonly string[] {
  if (/^[-A-Za-z0-9]+$/.test(name)) return [];
  return [
    ruleText("a valid HTTP header must consist of alphanumeric characters or '-'", "[-A-Za-z0-9]+", "X-Header-Name"),
  ];
}

const wildcard = `\\*\\.${subdomain}`;

/** A DNS subdomain whose first label is `*`. */
export function checkWildcardName(name: string): readonly string[] {
  const errors = name.length > 253 ? [tooLong(253)] : [];
  if (whole(wildcard).test(name)) return errors;
  const rule =
    "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character";
  return [...errors, ruleText(rule, wildcard, "*.example.com")];
}
