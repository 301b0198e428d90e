import { digestOf } from '../../streams/replica/recorder/digest.js'
import type { Inspection } from '../../streams/loop/run.js'

/** False if the recorder paused between two steps of a run. So it does for a while after its disk was full or slow. */
export const followsOn = (last: Inspection, step: Inspection): boolean => digestOf(last.after) === digestOf(step.before)
