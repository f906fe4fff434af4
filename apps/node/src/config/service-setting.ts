import { parsePackages } from "./package-setting.ts";

/** One entry of the setting `services`: a package and the settings of its service. */
export interface ServiceSetting {
  readonly package: string;
  readonly [name: string]: unknown;
}

/** Services as a file lists them (`- package: lamps`), or as texts such as `lamps?watts=40`. */
export function parseServices(value: unknown): readonly ServiceSetting[] {
  return parsePackages(value, "services", "@example/disk-watch?path=/srv");
}
