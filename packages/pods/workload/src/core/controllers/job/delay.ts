import { resumeAfterAnnotation } from "../../../contract/delayed-job.ts";
import { timeOf } from "../../../helpers/time.ts";
import type { Job } from "../../../types/batch.ts";
import type { Plan } from "../plan.ts";

/** Resumes a suspended Job whose delay has passed, and returns true then. A clock that was set back only makes it wait longer. */
export function resumeIfDue(job: Job, plan: Plan): boolean {
  const { [resumeAfterAnnotation]: seconds = "", ...annotations } = job.metadata.annotations ?? {};
  const createdMs = timeOf(job.metadata.creationTimestamp);
  if (job.spec.suspend !== true || createdMs === undefined || !/^\d{1,9}$/.test(seconds)) return false;
  const dueMs = createdMs + Number(seconds) * 1000;
  if (plan.moment.wallMs < dueMs) {
    plan.again(dueMs);
    return false;
  }
  plan.put({ ...job, metadata: { ...job.metadata, annotations }, spec: { ...job.spec, suspend: false } } as Job);
  return true;
}
