/** A repository is backed up to and verified unless its owner turns that off. */

export const defaultSchedule = "30 3 * * *";
/** On Sundays, after that night's backup. */
export const defaultVerifySchedule = "30 5 * * 0";
