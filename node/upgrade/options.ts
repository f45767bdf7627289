// The options of turns to reboot, declared once: flags, environment and manual follow from them.
import type { OptionSpec } from '../base/options.ts'

const day = '(mon|tue|wed|thu|fri|sat|sun)'
const time = '((?:[01]?\\d|2[0-3]):[0-5]\\d)'

/** `03:00-05:00`, `Sun 03:00-05:00` or `Mon-Fri 22:00-06:00`. */
export const windowPattern = new RegExp(`^(?:${day}(?:-${day})? +)?${time}-${time}$`, 'i')

export const rebootOptions = {
  rebootWhenRequired: {
    name: 'reboot-when-required',
    type: 'flag',
    default: false,
    help: 'Reboot this node when the system requires it (/run/reboot-required), taking turns with the other nodes. Shoal must be installed as a systemd service.',
  },
  rebootWindow: {
    name: 'reboot-window',
    type: 'list',
    default: [],
    value: 'times',
    items: {
      pattern: windowPattern,
      expected: 'a list of times such as 03:00-05:00, Sun 03:00-05:00 or Mon-Fri 22:00-06:00',
    },
    help: "When an automatic reboot may start, in this node's time zone, such as 03:00-05:00 or Sat-Sun 03:00-05:00. Separate several windows with commas. Defaults to any time.",
  },
} as const satisfies { readonly [key: string]: OptionSpec }
