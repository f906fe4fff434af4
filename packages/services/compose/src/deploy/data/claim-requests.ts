/** Asks the cluster's controller of standby volumes for what a claim's annotations say, and waits for its answer. */
import { dayMs, ignore } from "@revoada/utils";
import {
  convertToAnnotation,
  maxLossAnnotation,
  type PersistentVolumeClaim,
  type RequestState,
  requestStateAnnotation,
  requestStateOf,
  sizeLimitAnnotation,
  wishOf,
} from "@revoada/workload/internal/objects";
import { note, warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";

type Patience = Readonly<Record<Exclude<RequestState["phase"], "refused">, number>>;

const kind = "PersistentVolumeClaim";
const wishKeys = [sizeLimitAnnotation, maxLossAnnotation];
/** How long a request may stay in a phase. The first outlasts an election, and the second the measuring of the files. */
const usualPatienceMs: Patience = { asked: 20_000, checking: 300_000, copying: dayMs };

function annotate(api: ProjectApi, name: string, annotations: Readonly<Record<string, string>>): Promise<void> {
  return api.amend({ apiVersion: "v1", kind, metadata: { name, annotations } }, "requests");
}

/** The controller carries the request out also if this command ends first. */
export function ask(api: ProjectApi, name: string, className?: string): Promise<void> {
  const state: RequestState = { phase: "asked" };
  return annotate(api, name, {
    [requestStateAnnotation]: JSON.stringify(state),
    ...(className !== undefined && { [convertToAnnotation]: className }),
  });
}

interface AnswerOptions {
  /** Called while no pod can start on the claim. */
  readonly onCopying?: () => Promise<void>;
  readonly patienceMs?: Patience;
}

/** Resolves with the reason if the request is refused, or gets no answer. */
export async function awaitAnswer(
  api: ProjectApi,
  name: string,
  { onCopying, patienceMs = usualPatienceMs }: AnswerOptions = {},
): Promise<string | undefined> {
  const read = async (): Promise<{ readonly state: RequestState | undefined }> => {
    const claim = await api.get<PersistentVolumeClaim>(kind, name);
    return { state: claim && requestStateOf(claim) };
  };
  let { state } = await read();
  while (state !== undefined && state.phase !== "refused") {
    const { phase } = state;
    if (phase === "copying") await onCopying?.();
    const next = await api.poll(patienceMs[phase], async () => {
      const now = await read();
      return now.state?.phase !== phase && now;
    });
    if (next === undefined) {
      // It must not restart the app at some later time.
      await annotate(api, name, {});
      return "the leader does not answer, or runs without standby volumes";
    }
    ({ state } = next);
  }
  return state && (state.why ?? "the leader has refused");
}

/** Warns that the files exceed a limit which has never held. */
export function warnOfOutgrownSize(api: ProjectApi, name: string, why: string): void {
  warn(api.caller, `claim ${name}: its size does not apply: ${why}. Raise it, or set it to none`);
}

/** Applies a bound claim, and waits until its limit and `maxLoss` hold. If a new one is refused, takes it back and rejects with `COMPOSE_REFUSED`. */
export async function adjust(
  api: ProjectApi,
  claim: PersistentVolumeClaim,
  live: PersistentVolumeClaim,
): Promise<void> {
  const { name, annotations } = claim.metadata;
  const earlier = live.metadata.annotations ?? {};
  await api.apply(claim);
  if (wishOf(claim) === wishOf(live) && requestStateOf(live) === undefined) return;
  await ask(api, name);
  // The leader starts as soon as the claim changes, so `asked` may have overwritten its `checking`.
  const why = await awaitAnswer(api, name, { patienceMs: { ...usualPatienceMs, asked: usualPatienceMs.checking } });
  if (why === undefined) return note(api.caller, `claim ${name}: ${describeWish(claim)}`);
  const size = annotations?.[sizeLimitAnnotation];
  if (requestStateOf(live)?.phase === "refused" && size !== undefined && size === earlier[sizeLimitAnnotation])
    return warnOfOutgrownSize(api, name, why);
  const kept = wishKeys.flatMap((key) => (earlier[key] === undefined ? [] : [[key, earlier[key]]]));
  const reverted = { ...claim, metadata: { ...claim.metadata, annotations: Object.fromEntries(kept) } };
  await api.uninterrupted().apply(reverted).catch(ignore("the refusal matters more"));
  throw refusal(`the claim ${name} cannot have ${describeWish(claim)}: ${why}`);
}

/** Such as `a limit of 20Gi and no max-loss`. */
export function describeWish({ metadata: { annotations = {} } }: PersistentVolumeClaim): string {
  const { [sizeLimitAnnotation]: size, [maxLossAnnotation]: maxLoss } = annotations;
  return `${size ? `a limit of ${size}` : "no size limit"} and ${maxLoss ? `a max-loss of ${maxLoss}` : "no max-loss"}`;
}
