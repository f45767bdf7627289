// What is wrong with a path that must stay inside a volume or a folder.
import { backstepErrors } from '../storage/volume-sources.ts'
import type { FieldErrors } from '../field-errors.ts'

/** The path must lead downwards from where it begins. */
export function validateDescending(errors: FieldErrors, file: string, path: string): void {
  if (file.startsWith('/')) errors.invalid(path, file, 'must be a relative path')
  errors.each(path, file, backstepErrors(file))
}

/** The path of a file that the kubelet writes into a volume, where names that begin with two dots are its own. */
export function validateFilePath(errors: FieldErrors, file: string, path: string): void {
  if (file === '') return errors.required(path)
  validateDescending(errors, file, path)
  if (file.startsWith('..') && !file.startsWith('../')) errors.invalid(path, file, "must not start with '..'")
}
