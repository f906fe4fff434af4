import { duplicate, forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, isNumeric, type Json, listAt, mapAt, textAt } from "../api/object.ts";
import { checkLabelName, checkSubdomainName } from "../api/names.ts";
import { claimSpecErrors } from "./claims.ts";
import { type FieldErrors, invalidEach, requiredName, validAmount, validSelector } from "./checks.ts";
import { fieldReferenceErrors, fileFields, resourceReferenceErrors } from "./field-references.ts";
import { keyFileErrors, validFilePath, validInnerPath, validMode, withoutSteps } from "./files.ts";

type CheckSource = (path: string, source: Json) => FieldErrors;

const hostPathTypes = [
  "",
  "BlockDevice",
  "CharDevice",
  "Directory",
  "DirectoryOrCreate",
  "File",
  "FileOrCreate",
  "Socket",
];

/** Required string fields of a volume source. */
const needs =
  (...fields: readonly string[]): CheckSource =>
  (path, source) =>
    fields.flatMap((field) => (textAt(source, field) === "" ? [required(`${path}.${field}`)] : []));

function podFileErrors(path: string, source: unknown): FieldErrors {
  return listAt(source, "items").flatMap((file) => {
    const place = textAt(file, "path");
    const field = at(file, "fieldRef");
    const resource = at(file, "resourceFieldRef");
    const errors: FieldError[] = place === "" ? [required(`${path}.path`)] : [];
    errors.push(...validFilePath(`${path}.path`, place));
    if (isMap(field)) errors.push(...fieldReferenceErrors(`${path}.fieldRef`, field, fileFields));
    if (isMap(field) && isMap(resource))
      errors.push(invalid(path, "resource", "fieldRef and resourceFieldRef can not be specified simultaneously"));
    else errors.push(...resourceReferenceErrors(`${path}.resourceFieldRef`, resource, true));
    if (!isMap(field) && !isMap(resource))
      errors.push(required(path, "one of fieldRef and resourceFieldRef is required"));
    return [...errors, ...validMode(`${path}.mode`, at(file, "mode"))];
  });
}

const hostPath: CheckSource = (path, source) => {
  const place = textAt(source, "path");
  if (place === "") return [required(`${path}.path`)];
  const type = textAt(source, "type");
  return [
    ...withoutSteps(`${path}.path`, place),
    ...(hostPathTypes.includes(type) ? [] : [unsupported(`${path}.type`, type, hostPathTypes)]),
  ];
};

/** Validates the `hostPath` of a PersistentVolume. */
export function hostPathVolumeErrors(volume: Json): FieldErrors {
  const source = at(volume, "spec", "hostPath");
  return isMap(source) ? hostPath("spec.hostPath", source) : [];
}

/** Validates the sources and paths of a projected volume. */
function projectionErrors(path: string, volume: Json): FieldErrors {
  const places = new Set<string>();
  const once = (place: string, shown: string): FieldErrors => {
    const isTaken = place !== "" && places.has(place);
    places.add(place);
    return isTaken ? [invalid(path, shown, "conflicting duplicate paths")] : [];
  };
  return listAt(volume, "sources").flatMap((source, index) => {
    const own = `${path}.sources[${index}]`;
    const errors: FieldError[] = [];
    for (const type of ["secret", "configMap"]) {
      const part = at(source, type);
      if (!isMap(part)) continue;
      errors.push(...needs("name")(`${own}.${type}`, part), ...keyFileErrors(`${own}.${type}`, part));
      for (const item of listAt(part, "items")) errors.push(...once(textAt(item, "path"), textAt(part, "name")));
    }
    const pod = at(source, "downwardAPI");
    if (isMap(pod)) errors.push(...podFileErrors(`${own}.downwardAPI`, pod));
    for (const item of listAt(pod, "items")) errors.push(...once(textAt(item, "path"), textAt(item, "path")));
    errors.push(...tokenErrors(path, `${own}.serviceAccountToken`, at(source, "serviceAccountToken")));
    if (Object.values(mapAt(source)).filter(isMap).length > 1)
      errors.push(forbidden(own, "may not specify more than 1 volume type per source"));
    return errors;
  });
}

function tokenErrors(volume: string, path: string, token: unknown): FieldErrors {
  if (!isMap(token)) return [];
  const seconds = at(token, "expirationSeconds");
  const place = textAt(token, "path");
  const isShort = isNumeric(seconds) && seconds < 600;
  const isLong = isNumeric(seconds) && seconds > 2 ** 32;
  return [
    ...(isShort
      ? [invalid(`${path}.expirationSeconds`, seconds, "may not specify a duration less than 10 minutes")]
      : []),
    ...(isLong
      ? [invalid(`${path}.expirationSeconds`, seconds, "may not specify a duration larger than 2^32 seconds")]
      : []),
    ...(place === "" ? [required(`${volume}.path`)] : validFilePath(`${volume}.path`, place)),
  ];
}

const ephemeral: CheckSource = (path, source) => {
  const template = at(source, "volumeClaimTemplate");
  if (!isMap(template)) return [required(`${path}.volumeClaimTemplate`)];
  return claimSpecErrors(`${path}.volumeClaimTemplate.spec`, template["spec"]);
};

/** Volume sources, in Kubernetes' order of precedence. */
const sources: Readonly<Record<string, CheckSource>> = {
  emptyDir: (path, source) =>
    validAmount("", source["sizeLimit"]).map(() =>
      forbidden(`${path}.sizeLimit`, "SizeLimit field must be a valid resource quantity"),
    ),
  hostPath,
  gitRepo: (path, source) => [
    ...needs("repository")(path, source),
    ...validInnerPath(`${path}.directory`, textAt(source, "directory")),
  ],
  gcePersistentDisk: needs("pdName"),
  awsElasticBlockStore: needs("volumeID"),
  secret: (path, source) => [
    ...needs("secretName")(path, source),
    ...validMode(`${path}.defaultMode`, source["defaultMode"]),
    ...keyFileErrors(path, source),
  ],
  nfs: (path, source) => {
    const place = textAt(source, "path");
    const errors = needs("server", "path")(path, source);
    return place.startsWith("/") ? errors : [...errors, invalid(`${path}.path`, place, "must be an absolute path")];
  },
  iscsi: needs("targetPortal", "iqn"),
  glusterfs: needs("endpoints", "path"),
  flocker: () => [],
  persistentVolumeClaim: needs("claimName"),
  rbd: needs("image"),
  cinder: needs("volumeID"),
  cephfs: () => [],
  quobyte: needs("registry", "volume"),
  downwardAPI: (path, source) => [
    ...validMode(`${path}.defaultMode`, source["defaultMode"]),
    ...podFileErrors(path, source),
  ],
  fc: () => [],
  flexVolume: needs("driver"),
  configMap: (path, source) => [
    ...needs("name")(path, source),
    ...validMode(`${path}.defaultMode`, source["defaultMode"]),
    ...keyFileErrors(path, source),
  ],
  azureFile: needs("secretName", "shareName"),
  vsphereVolume: needs("volumePath"),
  photonPersistentDisk: needs("pdID"),
  portworxVolume: needs("volumeID"),
  azureDisk: needs("diskName", "diskURI"),
  storageos: () => [],
  projected: (path, source) => [
    ...validMode(`${path}.defaultMode`, source["defaultMode"]),
    ...projectionErrors(path, source),
    ...listAt(source, "sources").flatMap((one, index) =>
      validSelector(
        `${path}.sources[${index}].clusterTrustBundle.labelSelector`,
        at(one, "clusterTrustBundle", "labelSelector"),
      ),
    ),
  ],
  scaleIO: needs("gateway", "system", "volumeName"),
  csi: needs("driver"),
  ephemeral,
  image: () => [],
};

function sourceErrors(path: string, volume: unknown): FieldErrors {
  const given = Object.keys(sources).filter((type) => isMap(at(volume, type)));
  const [first] = given;
  if (first === undefined) return [required(path, "must specify a volume type")];
  return [
    ...(sources[first]?.(`${path}.${first}`, mapAt(volume, first)) ?? []),
    ...given.slice(1).map((type) => forbidden(`${path}.${type}`, "may not specify more than 1 volume type")),
  ];
}

/** Volumes by name. Invalid ones cannot be mounted. */
export interface CheckedVolumes {
  readonly byName: ReadonlyMap<string, unknown>;
  readonly errors: FieldErrors;
}

/** Validates the volumes of a pod. `podName` is empty for a template. */
export function checkVolumes(path: string, volumes: readonly unknown[], podName: string): CheckedVolumes {
  const byName = new Map<string, unknown>();
  const errors = volumes.flatMap((volume, index) => {
    const own = `${path}[${index}]`;
    const name = textAt(volume, "name");
    const found: FieldError[] = [...sourceErrors(own, volume)];
    if (isMap(at(volume, "ephemeral")) && podName !== "" && name !== "") {
      const claim = `${podName}-${name}`;
      const texts = checkSubdomainName(claim).map((text) => `PVC name ${JSON.stringify(claim)}: ${text}`);
      found.push(...invalidEach(`${own}.name`, name, texts));
    }
    found.push(...requiredName(`${own}.name`, name, checkLabelName));
    if (byName.has(name)) found.push(duplicate(`${own}.name`, name));
    if (found.length === 0) byName.set(name, volume);
    return found;
  });
  return { byName, errors };
}
