// The thread of trimming.ts: it has glibc give back its free memory, and ends.
import { trim } from './glibc.ts'

trim()
