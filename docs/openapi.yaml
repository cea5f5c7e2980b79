openapi: 3.1.0
info:
  title: Lockstep
  version: '1'
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    The HTTP API of a Lockstep node. [api.md](api.md) explains access control, conventions and limits, and
    [concepts.md](concepts.md) explains the terms.

    Do not percent-encode the slashes in a `{path}`, although most generated clients do so by default.
    If the path is empty, you may omit the slash before it.

    A *guest* is a local user who is not an administrator. This document uses the following extensions:

    | extension | meaning |
    |---|---|
    | `x-role` | The lowest role that may use the operation: `anybody`, `read`, `write` or `admin`. |
    | `x-guests` | Whether a guest may use the operation: `allowed`, `refused`, or `as-on-disk` if the file permissions of the path decide. |
    | `x-confined` | The query parameters that a credential for one directory may use, for paths in that directory. Without this extension, such a credential gets 403. |
    | `x-needs` | With `folder`, a witness returns 409. With `writer`, both a witness and a read-only reader return 409. |
    | `x-hidden-from-guests` | For a guest, this field is empty, null, or the text `only administrators see this`. |
servers:
  - url: http://127.0.0.1:9001
    description: For clients on the same machine. The kernel tells the node which local user is calling
  - url: https://{server}:9443
    description: 'For clients on other machines. Requires the setting `https` and a credential'
    variables: {server: {default: server1}}
security: [{}, {credential: []}]
tags:
  - {name: Files, description: 'Reading, writing and finding files'}
  - {name: History, description: 'Old revisions, rewinds and conflicts'}
  - {name: Changes, description: Listing and following changes}
  - {name: Barriers, description: Waiting until changes are replicated}
  - {name: State, description: Monitoring}
  - {name: Members, description: Managing the members of the cluster and the Raft leader}
  - {name: Maintenance, description: Checks and settings}
  - {name: Access, description: Credentials and sessions}

paths:
  /v1/files/{path}:
    get:
      operationId: readFile
      tags: [Files]
      summary: Read a file or symlink
      x-role: read
      x-guests: as-on-disk
      x-confined: [consistency, show]
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/revision'
        - $ref: '#/components/parameters/at'
        - $ref: '#/components/parameters/consistency'
        - {name: show, in: query, schema: {type: boolean}, description: 'If this parameter is present, browsers display pictures, PDF, audio and video instead of downloading them'}
        - {name: Range, in: header, schema: {type: string}, description: A single byte range to return. The node does not read the rest of the file}
        - {name: If-Range, in: header, schema: {type: string}, description: 'Returns the requested range only if the file still has this revision, and the whole file otherwise'}
        - {name: If-None-Match, in: header, schema: {type: string}, description: 'The revisions that the client has cached. If the file has one of them, the response is 304'}
        - $ref: '#/components/parameters/If-Match'
      responses:
        '200':
          description: 'The content of the file, or the target of the symlink'
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
            Lockstep-Kind: {$ref: '#/components/headers/Lockstep-Kind'}
            Lockstep-Older-Image: {$ref: '#/components/headers/Lockstep-Older-Image'}
          content: {application/octet-stream: {}}
        '206':
          description: The requested byte range
          content: {application/octet-stream: {}}
        '304': {description: The client already has this revision}
        '404': {$ref: '#/components/responses/Error', description: The path or the revision does not exist}
        '409': {$ref: '#/components/responses/Error', description: 'The path is a directory, or the file is currently being changed'}
        '410': {$ref: '#/components/responses/Error', description: 'No node has the content any more, or the history does not reach back to that point in time'}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '416': {$ref: '#/components/responses/Error', description: The range is outside the file}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: writeFile
      tags: [Files]
      summary: Write a file
      description: >-
        Missing parent directories are created. New files and directories inherit the group and the default ACL of their
        parent directory, as they would in the file system. `If-Match` and `If-None-Match` are evaluated atomically for
        the whole cluster. If several clients send the same conditional write at the same time, even to different nodes,
        one succeeds and the others get 412. An incomplete request body changes nothing.
      x-role: write
      x-guests: as-on-disk
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/If-Match'
        - {name: If-None-Match, in: header, schema: {type: string}, description: 'With `*`, the file is written only if the path does not exist'}
        - {name: Lockstep-Upload, in: header, schema: {type: string, pattern: '^[A-Za-z0-9-]{16,64}$'}, description: 'An ID of your choice, such as a UUID, which lets you resume the upload after an interruption'}
        - {name: Lockstep-Offset, in: header, schema: {type: integer}, description: 'The offset at which a resumed upload continues, which is the number of bytes that the node has already received'}
        - {name: Content-Range, in: header, schema: {type: string}, description: 'An alternative to `Lockstep-Offset`, in the form `bytes FIRST-LAST/SIZE`. The range must extend to the end of the file'}
      requestBody:
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: The file was replaced
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}
        '201':
          description: The file was created
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The path cannot be used. For example, it is a directory, one of its parents is a file, or the name is reserved or ignored'}
        '412': {$ref: '#/components/responses/Error', description: 'The condition in `If-Match` or `If-None-Match` is not met'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        '507': {$ref: '#/components/responses/Error', description: The disk of this node does not have enough free space}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteFile
      tags: [Files]
      summary: Delete a file or symlink
      x-role: write
      x-guests: as-on-disk
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/If-Match'
      responses:
        '204': {description: Deleted}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '409': {$ref: '#/components/responses/Error', description: The path is a directory}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/uploads/{id}:
    get:
      operationId: readUpload
      tags: [Files]
      summary: Get the number of bytes received for an interrupted upload
      description: >-
        Send this request to the node that received the upload, and as the same user. A node keeps up to 64 interrupted
        uploads for ten minutes, and discards them when it restarts.
      x-role: read
      x-guests: allowed
      parameters:
        - $ref: '#/components/parameters/upload'
      responses:
        '200':
          description: The offset at which to resume the upload
          content: {application/json: {schema: {$ref: '#/components/schemas/Upload'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: cancelUpload
      tags: [Files]
      summary: Cancel an interrupted upload
      x-role: write
      x-guests: allowed
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/upload'
      responses:
        '204': {description: The node has discarded the upload}
        default: {$ref: '#/components/responses/Error'}

  /v1/list/{path}:
    get:
      operationId: list
      tags: [Files]
      summary: List a directory
      x-role: read
      x-guests: as-on-disk
      x-confined: [consistency, after, limit]
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 10000, minimum: 1, maximum: 10000}, description: The maximum number of results}
        - {name: after, in: query, schema: {type: string}, description: For pagination. Lists only the entries after this name}
        - {name: deleted, in: query, schema: {type: boolean}, description: 'Also lists the deleted paths below the directory. Cannot be combined with `at`'}
        - $ref: '#/components/parameters/at'
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: 'The entries of the directory. If the path is a file, the list contains only that file'
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Listing'}}}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '410': {$ref: '#/components/responses/Error', description: The history does not reach back to that point in time}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}

  /v1/archive/{path}:
    get:
      operationId: archive
      tags: [Files]
      summary: Download a directory as a ZIP archive
      x-role: read
      x-guests: as-on-disk
      x-confined: [consistency, name, except, check]
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: name, in: query, schema: {type: array, items: {type: string}}, description: Includes only the entries with these names}
        - {name: except, in: query, schema: {type: array, items: {type: string}}, description: Includes all entries except those with these names}
        - {name: check, in: query, schema: {type: boolean}, description: 'If this parameter is present, the node only checks whether the archive can be created'}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: A ZIP archive with a consistent snapshot of the directory
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/zip: {}}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}

  /v1/directories/{path}:
    put:
      operationId: createDirectory
      tags: [Files]
      summary: Create an empty directory
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: mode, in: query, schema: {type: string}, description: 'The permissions of the directory as three octal digits, such as `700`'}
      responses:
        '204': {description: Created}
        '409': {$ref: '#/components/responses/Error', description: 'The path cannot be used. For example, it already exists, one of its parents is a file, or the name is reserved or ignored'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: deleteDirectory
      tags: [Files]
      summary: Delete a directory with everything in it
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: until, in: query, schema: {type: string}, description: Files that were changed after this log index or time are not deleted. The default is the current time}
        - $ref: '#/components/parameters/If-Match'
      responses:
        '202':
          description: >-
            The deletion did not finish within 5 seconds. Send the request again with the `until` value from this
            response
          content: {application/json: {schema: {$ref: '#/components/schemas/Unfinished'}}}
        '204': {description: Deleted}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/move/{path}:
    post:
      operationId: move
      tags: [Files]
      summary: Move a file or directory to a path that does not exist yet
      description: 'The mount point of a disk, or a directory added with `lockstep place`, cannot be moved.'
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/If-Match'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Destination'}}}
      responses:
        '204': {description: Moved}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '409': {$ref: '#/components/responses/Error', description: 'The destination already exists, or cannot be used for another reason'}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/copy/{path}:
    post:
      operationId: copy
      tags: [Files]
      summary: Copy a file or symlink to a path that does not exist yet
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/If-Match'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Destination'}}}
      responses:
        '204': {description: Copied}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        '409': {$ref: '#/components/responses/Error', description: 'The destination already exists, or cannot be used for another reason'}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/search:
    get:
      operationId: search
      tags: [Files]
      summary: 'Find files and directories, including deleted ones, by parts of their paths'
      description: >-
        A path matches if it contains all the search words and its last component contains at least one of them. The
        search ignores case and accents.
      x-role: read
      x-guests: as-on-disk
      parameters:
        - {name: q, in: query, required: true, schema: {type: string}, description: The search words}
        - {name: limit, in: query, schema: {type: integer, default: 50, minimum: 1, maximum: 1000}, description: The maximum number of results}
      responses:
        '200':
          description: 'The results, with the best match first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Search'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/ignored/{path}:
    get:
      operationId: ignored
      tags: [Files]
      summary: Check whether a path is ignored or is treated as a generated file
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: type, in: query, schema: {type: string}, description: 'With the value `directory`, a path that does not exist yet is treated as a directory'}
      responses:
        '200':
          description: The rule that applies to the path
          content: {application/json: {schema: {$ref: '#/components/schemas/Ruling'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/forget/{path}:
    post:
      operationId: forget
      tags: [Files]
      summary: Stop replicating a path that matches an ignore rule
      description: Every node keeps its copy of the files.
      x-role: admin
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Timeout'}}}
      responses:
        '200':
          description: 'The field `command` reports how many entries are no longer replicated'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'No ignore rule matches the path, or the operation failed'}
        default: {$ref: '#/components/responses/Error'}

  /v1/history/{path}:
    get:
      operationId: history
      tags: [History]
      summary: List the revisions of a path
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 1000}, description: The maximum number of results}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: 'The revisions, newest first'
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/json: {schema: {$ref: '#/components/schemas/History'}}}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist and has no history}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}

  /v1/restore/{path}:
    post:
      operationId: restore
      tags: [History]
      summary: Restore an old revision as a new revision
      description: >-
        By default, this restores the last complete revision before the current one. For a deleted file, it restores the
        last complete revision before the deletion.
      x-role: write
      x-guests: as-on-disk
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/revision'
        - $ref: '#/components/parameters/If-Match'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Timeout'}}}
      responses:
        '200':
          description: The new revision
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Restored'}}}
        '404': {$ref: '#/components/responses/Error', description: The path or the revision does not exist}
        '409': {$ref: '#/components/responses/Error', description: 'The path is blocked by another entry, or a concurrent edit was committed first. After a concurrent edit, the error message names the conflict copy'}
        '410': {$ref: '#/components/responses/Error', description: No node has the content of the revision any more}
        '412': {$ref: '#/components/responses/Error', description: 'The current revision does not match `If-Match`'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/deleted/{path}:
    get:
      operationId: deleted
      tags: [History]
      summary: List the deletions that are recorded in the history
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 50, minimum: 1, maximum: 1000}, description: The maximum number of results}
      responses:
        '200':
          description: 'The deletions, newest first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Deletions'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/rewind/{path}:
    post:
      operationId: rewind
      tags: [History]
      summary: Revert a directory or the whole folder to an earlier point in time
      description: >-
        By default, this returns a plan and changes nothing. Set `plan` to false to perform the rewind. If the last line
        of the response has no `undo` field, the rewind was interrupted. Send the same request again to continue it.
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: list, in: query, schema: {type: string, enum: [back, older, moved, gone, lost, disputed]}, description: 'Makes the field `some` of the plan list up to 1,000 files of this kind, instead of a few examples'}
        - {name: offset, in: query, schema: {type: integer, default: 0}, description: The number of files that `list` skips}
        - {name: what, in: query, schema: {type: string}, description: 'Undoes only the changes of this kind, as the journal names it. The body must have `node`'}
        - {name: who, in: query, schema: {type: string}, description: 'With `what`: the user who made the changes. By default, only changes without a known user are undone'}
        - {name: shallow, in: query, schema: {type: boolean}, description: 'With `what`: undoes only the changes of files directly in the directory'}
        - {name: detached, in: query, schema: {type: boolean}, description: Continues the rewind if the connection is lost}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Rewind'}}}
      responses:
        '200':
          description: 'The plan. If `plan` is false, a stream with a progress line at least every five seconds'
          content:
            application/json: {schema: {$ref: '#/components/schemas/RewindPlan'}}
            application/x-ndjson: {schema: {$ref: '#/components/schemas/RewindProgress'}}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist and has no history}
        '409': {$ref: '#/components/responses/Error', description: Another rewind is in progress on this node}
        '410': {$ref: '#/components/responses/Error', description: 'The history does not reach back to that point in time, or a rewind to that time would delete files of the first import'}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        '507': {$ref: '#/components/responses/Error', description: A server does not have enough free space for the restored files}
        default: {$ref: '#/components/responses/Error'}

  /v1/usage/{path}:
    get:
      operationId: usage
      tags: [History]
      summary: Report the size of each entry and of its old versions
      x-role: read
      x-guests: refused
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 10000, minimum: 1, maximum: 10000}, description: The maximum number of results}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: 'The disk usage of each entry, largest first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Usage'}}}
        '404': {$ref: '#/components/responses/Error', description: The history has no record of a file at the path}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}

  /v1/erase/{path}:
    post:
      operationId: erase
      tags: [History]
      summary: Remove old versions permanently from all members
      description: >-
        By default, this returns a plan and changes nothing. If `plan` is false, the node starts the erasure and
        responds as soon as the request is committed. The erasure is complete when `history.erasing` in `/v1/status` is
        empty.
      x-role: admin
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Erase'}}}
      responses:
        '200':
          description: 'The plan. If `plan` is false, the response has only the field `index`'
          content: {application/json: {schema: {$ref: '#/components/schemas/Erasure'}}}
        '400': {$ref: '#/components/responses/Error', description: '`olderThan` is a log index that does not exist yet'}
        '404': {$ref: '#/components/responses/Error', description: The history has no record of a file at the path}
        '409': {$ref: '#/components/responses/Error', description: 'A member runs a version of Lockstep that does not support erasing, or another erasure is in progress'}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}

  /v1/conflicts:
    get:
      operationId: conflicts
      tags: [History]
      summary: List the conflict copies
      x-role: read
      x-guests: allowed
      parameters:
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 20000}, description: The maximum number of results}
      responses:
        '200':
          description: 'The conflict copies, oldest first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Conflicts'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/conflicts/merge:
    get:
      operationId: merge
      tags: [History]
      summary: 'Preview the three-way merge of a text file and its conflict copy'
      x-role: read
      x-guests: refused
      parameters:
        - {name: copy, in: query, required: true, schema: {type: string}, description: The path of the conflict copy}
      responses:
        '200':
          description: The merged text. Nothing has been changed
          content: {application/json: {schema: {$ref: '#/components/schemas/Merge'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The versions cannot be merged, for example because they are not text'}
        default: {$ref: '#/components/responses/Error'}

  /v1/conflicts/settle:
    post:
      operationId: settle
      tags: [History]
      summary: 'Resolve a conflict by keeping the file, its conflict copy, both, or their merge'
      x-role: write
      x-guests: refused
      x-needs: writer
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Settlement'}}}
      responses:
        '200':
          description: 'The path of the file that was kept. With `both`, the new path of the conflict copy'
          content: {application/json: {schema: {$ref: '#/components/schemas/Settled'}}}
        '412': {$ref: '#/components/responses/Error', description: The file or the conflict copy no longer has the given revision}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum, or the request timed out. The error message says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/locks:
    get:
      operationId: locks
      tags: [Changes]
      summary: List the cluster locks that are held
      description: The list comes from this node's catalog, so it needs no quorum and may be out of date.
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: 'The holders, sorted by path'
          content: {application/json: {schema: {$ref: '#/components/schemas/LockHolders'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/locks/{path}:
    get:
      operationId: lock
      tags: [Changes]
      summary: 'Get the state of a lock, or wait until it changes'
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: version, in: query, schema: {type: integer, default: 0}, description: The version that the client has seen}
        - {name: wait, in: query, schema: {type: integer, default: 0, maximum: 50}, description: How many seconds to wait for another version}
      responses:
        '200':
          description: The state from a linearizable read
          content: {application/json: {schema: {$ref: '#/components/schemas/LockState'}}}
        '503': {$ref: '#/components/responses/Error', description: The cluster has no quorum}
        default: {$ref: '#/components/responses/Error'}
    post:
      operationId: changeLock
      tags: [Changes]
      summary: 'Acquire, renew or release a lock'
      description: >-
        Choose a random `id`, and send all requests to the same node. Every request may be repeated. `acquire` does not
        wait; once it is granted, call `/v1/gather/PATH?lock=true`. Then send `renew` every 2 seconds. Your lease ends 10
        seconds after you sent the last request that was granted, and your work must have stopped 5 seconds later.
        `release` waits until this node has committed the files at and below the path, and `abandon` does not wait.
        `record` stores the time of a run, which `perMillis` refers to. A guest needs write permission for the path.
      x-role: write
      x-guests: allowed
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/LockRequest'}}}
      responses:
        '200':
          description: 'The state of the lock for `acquire` and `renew`, and otherwise the result'
          content: {application/json: {schema: {anyOf: [{$ref: '#/components/schemas/LockState'}, {$ref: '#/components/schemas/LockResult'}]}}}
        '409': {$ref: '#/components/responses/Error', description: 'Too many locks are held, or `record` was sent without the lock'}
        '503': {$ref: '#/components/responses/Error', description: 'The cluster has no quorum. The request may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/changes/{path}:
    get:
      operationId: changes
      tags: [Changes]
      summary: Follow changes by long polling
      description: >-
        If you send neither `since` nor `last`, the response has only the fields `index` and `first`. In the next
        request, pass the `index` of the response as `since`.
      x-role: read
      x-guests: as-on-disk
      x-confined: [consistency, since, last, agreed, limit, wait]
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: since, in: query, schema: {type: string}, description: Returns the changes after this log index or RFC 3339 time}
        - $ref: '#/components/parameters/wait'
        - {name: agreed, in: query, schema: {type: boolean}, description: 'Returns changes as soon as they are committed, without waiting until this node has written them to its folder'}
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 10000}, description: The maximum number of changes that the node examines for one response}
        - {name: last, in: query, schema: {type: integer, minimum: 1, maximum: 10000}, description: 'Returns this many of the newest changes. Use it instead of `since`'}
        - $ref: '#/components/parameters/localByDefault'
        - {name: Lockstep-Mirror, in: header, schema: {type: string}, description: 'The random ID of a mirror. With `agreed`, the request ignores `limit`, and may return before `wait` is over'}
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: 'The changes, oldest first'
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
            Lockstep-Cluster: {$ref: '#/components/headers/Lockstep-Cluster'}
            Lockstep-Mode: {$ref: '#/components/headers/Lockstep-Mode'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
        '410':
          description: >-
            The journal no longer has the requested changes. Request `/v1/entries`, and continue from the
            `Lockstep-Index` of that response
          content: {application/json: {schema: {$ref: '#/components/schemas/UnknownChanges'}}}
        '503': {$ref: '#/components/responses/Error', description: 'This node has not reached that log index, and the cluster has no quorum'}
        default: {$ref: '#/components/responses/Error'}

  /v1/contents/{path}:
    get:
      operationId: readContent
      tags: [Changes]
      summary: Read a file by its path and digest
      description: The same URL always returns the same bytes, so the response may be cached. The route supports `Range`.
      x-role: read
      x-guests: refused
      x-confined: [digest, at, check, ids]
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: digest, in: query, required: true, schema: {type: string}, description: 'The digest that the path has now, or had at `at`'}
        - $ref: '#/components/parameters/at'
        - {name: check, in: query, schema: {type: boolean}, description: 'If this parameter is present, the node only checks the credential'}
        - name: ids
          in: query
          schema: {type: string}
          description: >-
            Requests up to 400 current files below the directory `path` at once, by their ids from `/v1/entries`, separated by
            commas. For each id, the response has a big-endian length of 8 bytes, followed by that many bytes. The length is -1 if
            the file is elsewhere, is larger than 1 MiB or is not on this node. The client has to verify each file, and to request
            a missing or wrong one alone. `digest` is the digest of the files' concatenated binary digests, and the response may be
            cached only if it matches. A cacheable response with a wrong file is aborted after its last file. `Range` is ignored
      responses:
        '200':
          description: The content
          content: {application/octet-stream: {}}
        '204': {description: 'With `check`: the credential may read this path'}
        '206': {description: The requested range of the content}
        '404': {$ref: '#/components/responses/Error', description: The path does not have this digest}
        '410': {$ref: '#/components/responses/Error', description: The content or the point in time is no longer in the history}
        default: {$ref: '#/components/responses/Error'}
  /v1/entries/{path}:
    get:
      operationId: entries
      tags: [Changes]
      summary: List the whole directory tree at a single log index
      x-role: read
      x-guests: as-on-disk
      x-confined: [consistency, at, end]
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/at'
        - $ref: '#/components/parameters/localByDefault'
        - {name: end, in: query, schema: {type: boolean}, description: 'Adds the last line `{"end":true}`, which shows that the list is complete'}
      responses:
        '200':
          description: One entry per line. Each directory is listed before its contents
          headers:
            Lockstep-Cluster: {$ref: '#/components/headers/Lockstep-Cluster'}
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
            Lockstep-Mode: {$ref: '#/components/headers/Lockstep-Mode'}
          content: {application/x-ndjson: {schema: {$ref: '#/components/schemas/Entry'}}}
        '410': {$ref: '#/components/responses/Error', description: 'The journal is not complete since `at`'}
        '404': {$ref: '#/components/responses/Error', description: The path does not exist}
        default: {$ref: '#/components/responses/Error'}

  /v1/journal/{path}:
    get:
      operationId: journal
      tags: [Changes]
      summary: Page through past changes
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 100, minimum: 1, maximum: 10000}, description: The maximum number of results}
        - {name: before, in: query, schema: {type: string}, description: 'Returns the changes before this log index or time. To get the next page, pass the index of the last change in the response'}
        - {name: since, in: query, schema: {type: string}, description: Returns the changes after this log index or time}
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/who'
        - $ref: '#/components/parameters/what'
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: 'The changes, newest first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/timeline/{path}:
    get:
      operationId: timeline
      tags: [Changes]
      summary: Get a histogram of the changes in a time range
      x-role: read
      x-guests: refused
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: from, in: query, schema: {type: string, format: date-time}, description: 'The start of the time range. The default is one day before `to`'}
        - {name: to, in: query, schema: {type: string, format: date-time}, description: The end of the time range. The default is the current time}
        - {name: buckets, in: query, schema: {type: integer, default: 60, minimum: 1, maximum: 1000}, description: The number of equal intervals into which the time range is divided}
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/who'
        - $ref: '#/components/parameters/what'
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: 'The number of changes in each interval, and the largest deletions'
          content: {application/json: {schema: {$ref: '#/components/schemas/Timeline'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/events:
    get:
      operationId: events
      tags: [Changes]
      summary: Follow the state of the cluster with server-sent events
      description: >-
        The stream has the events `cluster`, `commits` and `pulse`, whose data follows the schemas `Cluster`,
        `CommitsEvent` and `PulseEvent`. The ID of each event is a log index. A new client first receives a `cluster`
        event. The node sends at most four messages per second, and disconnects a client that falls 64 messages behind.
        To receive every change exactly once, use `/v1/changes` instead.
      x-role: read
      x-guests: allowed
      parameters:
        - {name: Last-Event-ID, in: header, schema: {type: integer}, description: 'Resumes the stream after this event, if the node still has it. The node keeps events for one minute after its last client has disconnected'}
      responses:
        '200':
          description: An endless stream of events
          content: {text/event-stream: {schema: {anyOf: [{$ref: '#/components/schemas/Cluster'}, {$ref: '#/components/schemas/CommitsEvent'}, {$ref: '#/components/schemas/PulseEvent'}]}}}
        '503': {$ref: '#/components/responses/Error', description: Too many clients are connected to the event stream}
        default: {$ref: '#/components/responses/Error'}

  /v1/sync:
    post:
      operationId: sync
      tags: [Barriers]
      summary: Wait until all changes saved in the folder of this node are committed
      x-role: write
      x-guests: allowed
      x-needs: folder
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Sync'}}}
      responses:
        '200':
          description: 'The changes are committed. With `up` or `all`, they have also been written on the other servers'
          content: {application/json: {schema: {$ref: '#/components/schemas/Synced'}}}
        '504':
          description: 'The request timed out. `unsettled` lists what is still pending'
          content: {application/json: {schema: {$ref: '#/components/schemas/Synced'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/gather/{path}:
    post:
      operationId: gather
      tags: [Barriers]
      summary: Wait until this node has received the changes that other servers have saved at a path
      description: >-
        This is the equivalent of `lockstep sync --from-all`. The timeout starts when all servers have responded, or
        after 5 seconds at the latest.
      x-role: write
      x-guests: allowed
      x-needs: folder
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: until, in: query, schema: {type: string, enum: [placed, committed], default: placed}, description: 'With `committed`, the request does not wait until the changes are in the folder of this node'}
        - {name: lock, in: query, schema: {type: boolean}, description: 'Treats the path as the name of a lock. The request then follows symlinks, and does not wait for members that are known to be silent'}
        - {name: predecessor, in: query, schema: {type: string}, description: 'With `lock`: the node of the last holder, which is waited for even if it is known to be silent'}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Gather'}}}
      responses:
        '200':
          description: The folder of this node has the changes of all reachable servers
          content: {application/json: {schema: {$ref: '#/components/schemas/Gathered'}}}
        '504':
          description: 'The request timed out. `unsettled` lists what is still pending'
          content: {application/json: {schema: {$ref: '#/components/schemas/Gathered'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/placed/{index}:
    get:
      operationId: placed
      tags: [Barriers]
      summary: Wait until this node has written all changes up to a log index to its folder
      description: >-
        Unless `strict` is set, the request does not wait for files that this node cannot write, and only counts them in
        `Lockstep-Unplaced`. If `path` names only files and one of them cannot be written, the response is an immediate
        504.
      x-role: read
      x-guests: allowed
      parameters:
        - {name: index, in: path, required: true, schema: {type: integer}, description: 'A log index, as returned by `/v1/sync`'}
        - $ref: '#/components/parameters/wait'
        - {name: path, in: query, schema: {type: array, items: {type: string}, maxItems: 100}, description: 'Waits only for these files. With `strict`, the paths may also be directories'}
        - {name: strict, in: query, schema: {type: boolean}, description: 'Also waits for files that cannot be written, and fails if they are still not written at the timeout'}
      responses:
        '204':
          description: The changes have been written to the folder
          headers:
            Lockstep-Unplaced: {$ref: '#/components/headers/Lockstep-Unplaced'}
        '504': {$ref: '#/components/responses/Error', description: The changes have not all been written to the folder. The error message gives the reason}
        default: {$ref: '#/components/responses/Error'}

  /healthz:
    get:
      operationId: health
      tags: [State]
      summary: Liveness probe
      x-role: anybody
      x-guests: allowed
      security: [{}]
      responses:
        '200':
          description: The process is working
          content: {text/plain: {}}
        default: {$ref: '#/components/responses/Error'}

  /readyz:
    get:
      operationId: ready
      tags: [State]
      summary: Readiness probe
      x-role: anybody
      x-guests: allowed
      security: [{}]
      responses:
        '200':
          description: >-
            The node has all files that were committed before it started, and it can reach a majority of the voters or
            is the surviving server of a two-server cluster
          content: {text/plain: {}}
        '503':
          description: Not ready
          content: {text/plain: {}}
        default: {$ref: '#/components/responses/Error'}

  /metrics:
    get:
      operationId: metrics
      tags: [State]
      summary: Metrics for Prometheus
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The metrics in the Prometheus text format. See monitor.md
          content: {text/plain: {}}
        default: {$ref: '#/components/responses/Error'}

  /v1/cluster:
    get:
      operationId: cluster
      tags: [State]
      summary: 'Get the state of every member, and an overall verdict on the cluster'
      description: >-
        The node polls each member at most once per second. While no client requests this information, it polls every 15
        seconds.
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: 'The information that `lockstep status` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/status:
    get:
      operationId: status
      tags: [State]
      summary: Get the detailed state of this node
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The state of this node
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/trends:
    get:
      operationId: trends
      tags: [State]
      summary: Get this node's activity for up to 24 hours since it started
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The figures of each minute
          content: {application/json: {schema: {$ref: '#/components/schemas/Trends'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/room:
    get:
      operationId: room
      tags: [State]
      summary: Get the disk usage of each part of the state directory
      description: This request can take several seconds if the history is large.
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: 'The parts of the state directory, largest first'
          content: {application/json: {schema: {$ref: '#/components/schemas/StateParts'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/tree:
    get:
      operationId: tree
      tags: [State]
      summary: Get the digests of the catalog and of the folder on this node
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: 'Both digests, computed at the same log index'
          content: {application/json: {schema: {$ref: '#/components/schemas/Tree'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/trace/{path}:
    get:
      operationId: trace
      tags: [State]
      summary: 'Get the replication latency of the latest edits of a file, by stage and node'
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: 'The information that `lockstep trace` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/Trace'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/state/{path}:
    get:
      operationId: pathState
      tags: [State]
      summary: 'Show which servers have a path, and why the other servers do not'
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: 'The information that `lockstep status PATH` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/PathState'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/folders:
    get:
      operationId: folders
      tags: [State]
      summary: List the folders on this server whose dashboards the caller may open
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The folders
          content: {application/json: {schema: {$ref: '#/components/schemas/Folders'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/members:
    get:
      operationId: members
      tags: [Members]
      summary: List the members
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: 'The members, with the voters first'
          content: {application/json: {schema: {$ref: '#/components/schemas/Members'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/invite:
    post:
      operationId: invite
      tags: [Members]
      summary: Invite a server
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: 'The field `command` contains a command with which one server can join. It is valid for one hour'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/remove:
    post:
      operationId: removeMember
      tags: [Members]
      summary: Remove a member
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Dismissal'}}}
      responses:
        '200':
          description: 'The member is removed. `changed` is false if it had already been removed'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The removal would lose the quorum or the last copy of a file, or the node was never a member'}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/replace:
    post:
      operationId: replaceMember
      tags: [Members]
      summary: Replace a member whose disk is lost
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Dismissal'}}}
      responses:
        '200':
          description: 'The field `command` contains the command with which the replacement server joins'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The replacement would lose the quorum or the last copy of a file, or the node is not a member'}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/renew:
    post:
      operationId: renewKey
      tags: [Members]
      summary: Start renewing the key of this node
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: The renewal has started
          content: {application/json: {schema: {$ref: '#/components/schemas/Renewal'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/transfer-vote:
    post:
      operationId: transferVote
      tags: [Members]
      summary: Make a reader a voter, and a voter a reader
      description: >-
        The voter keeps its vote until the other servers have copied its files and old versions. If the copying takes
        longer than 20 seconds, the request fails, and you have to repeat it.
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/TransferVote'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/prepare-loss:
    post:
      operationId: prepareLoss
      tags: [Members]
      summary: Make the other servers copy the files of a voter
      description: >-
        The request succeeds if the cluster would lose neither its quorum nor a file version if that voter failed now.
        The member list does not change. If the copying takes longer than 20 seconds, the request fails, and you have
        to repeat it.
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/PrepareLoss'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/address:
    post:
      operationId: readdress
      tags: [Members]
      summary: Tell the cluster the new address of a member
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Address'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/leader/transfer:
    post:
      operationId: transferLeader
      tags: [Members]
      summary: Make a node the leader until the next election
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Leader'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/leader/pin:
    post:
      operationId: pinLeader
      tags: [Members]
      summary: 'Pin the leadership to a node, so that it is the leader whenever it is up to date'
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Leader'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/leader/unpin:
    post:
      operationId: unpinLeader
      tags: [Members]
      summary: Stop pinning the leadership to a node
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/lines:
    post:
      operationId: measureLines
      tags: [Members]
      summary: Measure the latency and bandwidth of the link to each other voter
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: 'The measurements that `lockstep doctor` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/Lines'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/verify:
    post:
      operationId: verify
      tags: [Maintenance]
      summary: Verify that all nodes have the same files
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Verify'}}}
      responses:
        '200':
          description: 'The report. The field `same` is the overall result'
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
        '202':
          description: 'The request timed out while nodes were still reading their files. Send it again with `continue`'
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/resume:
    post:
      operationId: resumeDeletions
      tags: [Maintenance]
      summary: 'Resume halted deletions, and delete the missing files on all nodes'
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/restore:
    post:
      operationId: restoreMissing
      tags: [Maintenance]
      summary: Resume halted replication by restoring the missing and outdated files on this node
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/rollback:
    post:
      operationId: rollBack
      tags: [Maintenance]
      summary: 'Roll all nodes back to the folder of this node, after it was restored to an older state'
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/disks/{path}:
    post:
      operationId: acceptDisk
      tags: [Maintenance]
      summary: Accept the disk that is currently mounted at a directory
      description: Files that are missing from the disk are deleted on all nodes.
      x-role: admin
      x-guests: refused
      x-needs: folder
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/owners:
    get:
      operationId: owners
      tags: [Maintenance]
      summary: Get whether file owners are replicated by name or by number
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The setting that the cluster has agreed on
          content: {application/json: {schema: {$ref: '#/components/schemas/Owners'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/owners/numbers:
    post:
      operationId: useOwnerNumbers
      tags: [Maintenance]
      summary: Switch permanently to replicating file owners by number
      x-role: admin
      x-guests: refused
      x-needs: writer
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UseNumbers'}}}
      responses:
        '200':
          description: The cluster replicates owners by number
          content: {application/json: {schema: {$ref: '#/components/schemas/NumbersUsed'}}}
        '409': {$ref: '#/components/responses/Error', description: A member cannot replicate owners by number. The error message names the member}
        default: {$ref: '#/components/responses/Error'}

  /v1/reload:
    post:
      operationId: reload
      tags: [Maintenance]
      summary: Reload the configuration
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: The settings that have changed
          content: {application/json: {schema: {$ref: '#/components/schemas/Reloaded'}}}
        '422': {$ref: '#/components/responses/Error', description: 'The configuration contains an error, and no setting was changed'}
        default: {$ref: '#/components/responses/Error'}

  /v1/hooks:
    post:
      operationId: reportHooks
      tags: [Maintenance]
      summary: Report the hooks that are failing on this server
      description: 'The service `lockstep-hooks` sends this request. A report expires after one minute.'
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/FailingHooks'}}}
      responses:
        '200':
          description: An empty object
          content: {application/json: {schema: {type: object}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/me/{path}:
    get:
      operationId: me
      tags: [Access]
      summary: 'Get the name and role of the caller, and whether the caller may add files to a directory'
      x-role: read
      x-guests: allowed
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: Information about the caller
          content: {application/json: {schema: {$ref: '#/components/schemas/Me'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/access:
    get:
      operationId: credentials
      tags: [Access]
      summary: List the credentials that this node accepts
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: 'The credentials, without their secrets'
          content: {application/json: {schema: {$ref: '#/components/schemas/Credentials'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/access/add:
    post:
      operationId: addCredential
      tags: [Access]
      summary: Create a credential
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewCredential'}}}
      responses:
        '200':
          description: 'The field `command` contains the secret'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The operation was refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/access/add-everywhere:
    post:
      operationId: addClusterCredential
      tags: [Access]
      summary: Create a credential that all servers accept
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewClusterCredential'}}}
      responses:
        '200':
          description: The secret, and the servers to which a mirror can connect
          content: {application/json: {schema: {$ref: '#/components/schemas/SharedSecret'}}}
        '409': {$ref: '#/components/responses/Error', description: 'This node is a reader or witness, or there is no quorum'}
        default: {$ref: '#/components/responses/Error'}
  /v1/access/remove:
    post:
      operationId: removeCredential
      tags: [Access]
      summary: Revoke a credential
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Revocation'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: There is no such credential}
        default: {$ref: '#/components/responses/Error'}

  /v1/access/link:
    post:
      operationId: signInLink
      tags: [Access]
      summary: Create a sign-in link for a browser
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SignIn'}}}
      responses:
        '200':
          description: >-
            The field `command` contains the link, which can be used once and expires after five minutes. If HTTPS is
            not configured, the field contains the address of the dashboard instead
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        default: {$ref: '#/components/responses/Error'}

  /login:
    get:
      operationId: signIn
      tags: [Access]
      summary: Sign a browser in for twelve hours
      x-role: anybody
      x-guests: allowed
      security: [{}]
      parameters:
        - {name: link, in: query, schema: {type: array, items: {type: string}}, description: 'The secret from the sign-in link. To sign in to several folders, repeat the parameter for each folder'}
      responses:
        '303': {description: Sets the session cookie and redirects to the dashboard}
        '401':
          description: 'The link has already been used, or has expired'
          content: {text/html: {}}
        default: {$ref: '#/components/responses/Error'}

components:
  securitySchemes:
    credential: {type: http, scheme: bearer, description: 'The secret that `lockstep access add` prints'}
  parameters:
    path: {name: path, in: path, required: true, schema: {type: string}, description: 'The path in the folder, as percent-encoded names separated by `/`. An empty path means the folder itself'}
    consistency: {name: consistency, in: query, schema: {type: string, enum: [linearizable, local], default: linearizable}, description: '`local` reads the state of this node, which may be stale, and needs no quorum'}
    localByDefault: {name: consistency, in: query, schema: {type: string, enum: [linearizable, local], default: local}, description: '`linearizable` includes every change that the cluster has committed, and needs a quorum'}
    at: {name: at, in: query, schema: {type: string}, description: 'An earlier point in time, as a log index or an RFC 3339 time. Guests may not use this parameter'}
    revision: {name: revision, in: query, schema: {type: string}, description: 'A revision from the history, such as `184219.0`'}
    only: {name: only, in: query, schema: {type: array, items: {type: string}}, description: 'Returns only paths that match one of these patterns, which have the syntax of `.lockstepignore`'}
    node: {name: node, in: query, schema: {type: string}, description: Returns only the changes that this node made}
    who: {name: who, in: query, schema: {type: string}, description: Returns only the changes that this person made}
    what: {name: what, in: query, schema: {$ref: '#/components/schemas/Kind'}, description: Returns only changes of this kind}
    wait: {name: wait, in: query, schema: {type: integer, default: 0, minimum: 0, maximum: 50}, description: The maximum number of seconds to wait}
    upload: {name: id, in: path, required: true, schema: {type: string, pattern: '^[A-Za-z0-9-]{16,64}$'}, description: 'The `Lockstep-Upload` ID of the interrupted request'}
    If-Match: {name: If-Match, in: header, schema: {type: string}, description: 'Performs the request only if this is the current revision, such as `"184219.0"`'}
  headers:
    Lockstep-Cluster: {schema: {type: string}, description: 'Identifies the cluster. It changes with `lockstep recover`, after which earlier log indexes must not be used'}
    Lockstep-Index: {schema: {type: integer}, description: The log index at which the data was read}
    Lockstep-Mode: {schema: {type: string}, description: 'Only for a request with `Lockstep-Mirror`: the octal mode and the URL-encoded group that describe who can use the directory, given its parents in the folder'}
    ETag: {schema: {type: string}, description: 'The revision, in quotes'}
    Lockstep-Kind: {schema: {type: string, enum: [file, symlink]}, description: 'The type of the entry. For a symlink, the response body is the target of the link'}
    Lockstep-Older-Image: {schema: {type: string}, description: 'Only with `at`, for a SQLite database that may be older than requested: `TIME NODE`, followed by `substitute` if the image of that log index is no longer available. See the schema `OlderImage`'}
    Lockstep-Unplaced: {schema: {type: integer}, description: The number of files that this node cannot write}
  requestBodies:
    Empty:
      required: true
      content: {application/json: {schema: {type: object}, example: {}}}
  responses:
    Error:
      description: >-
        400: the path, a parameter or the body is malformed. 401: the credential is missing or unknown. 403: permission
        denied. 409: this kind of node cannot perform the operation (see `x-needs`). 413: the body is too large. 415:
        the content type of a POST request is not `application/json`. 500: an internal error occurred. 503: the node is
        busy or is shutting down (see `Retry-After`).
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Kind:
      description: >-
        The kind of change. `conflict` means that a conflict copy was created. `forgotten` means that an ignored path is
        no longer replicated, although the nodes keep their files. `dropped` and `undone` are versions that lost a
        conflict or were reverted. `erased` is an erasure, and has an empty path. `dropped`, `undone` and `erased`
        appear only in the journal.
      type: string
      enum: [created, edited, moved, attributes, conflict, deleted, forgotten, dropped, undone, erased]
    Error:
      type: object
      properties:
        error: {type: string, description: A one-line error message that says what to do}
        code:
          type: string
          description: The stable name of the error, as listed in api.md. Later versions may add codes
          enum: [bad-request, unauthenticated, forbidden, not-found, method-not-allowed, already-exists, refused, gone,
            precondition-failed, too-large, internal, no-quorum, undecided, unavailable, timeout, no-space]
    Done:
      type: object
      properties:
        done: {type: boolean}
        changed: {type: boolean, description: False if the operation had already been performed}
        command: {type: string, description: 'The result, such as a command to run on another server'}
        advice: {type: string}
        givenUp: {type: array, items: {type: string}, description: 'The losses that the caller accepted by setting `force`'}
    Timeout:
      type: object
      properties:
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, in milliseconds. The maximum is one hour'}
    Problem:
      type: object
      properties:
        path: {type: string}
        reason: {type: string}
        code: {type: string, description: 'In `unplaceable`, this can be `no-space`, `file-open`, or `blocked` by another entry. All other problems have the code `other`'}
    Written:
      type: object
      properties:
        path: {type: string}
        revision: {type: string}
    Restored:
      type: object
      properties:
        path: {type: string}
        revision: {type: string, description: The new revision}
        restored: {type: string, description: The old revision that was restored}
    Upload:
      type: object
      properties:
        received: {type: integer, description: The number of bytes that the node has received}
    Unfinished:
      type: object
      properties:
        until: {type: integer}
    Destination:
      type: object
      required: [to]
      properties:
        to: {type: string, description: A path in the folder}
    Listing:
      type: object
      properties:
        path: {type: string}
        index: {type: integer}
        entries: {type: array, items: {$ref: '#/components/schemas/ListedEntry'}, description: 'The entries, sorted by name'}
        deleted: {type: array, items: {type: string}, description: The deleted paths that can be restored}
        deletedFiles: {type: array, items: {$ref: '#/components/schemas/DeletedFile'}, description: 'The same paths as in `deleted`, with details'}
        isWhole: {type: boolean, description: False if the listing is truncated}
    DeletedFile:
      type: object
      properties:
        path: {type: string}
        size: {type: integer, description: The size of the last version of the file}
        time: {type: [string, 'null'], format: date-time, description: The time of the deletion}
        node: {type: string}
    Usage:
      type: object
      properties:
        path: {type: string}
        index: {type: integer}
        total: {$ref: '#/components/schemas/EntryUsage'}
        entries: {type: array, items: {$ref: '#/components/schemas/EntryUsage'}}
        isWhole: {type: boolean, description: False if smaller entries were omitted}
    EntryUsage:
      type: object
      properties:
        name: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        isDeleted: {type: boolean}
        files: {type: integer}
        bytes: {type: integer, description: The size of the current files}
        versions: {type: integer}
        historyBytes: {type: integer, description: The size of the old versions that a server still keeps}
    Erase:
      type: object
      properties:
        olderThan: {type: [string, integer], description: Erases only the versions that were replaced or deleted up to this log index or time}
        plan: {type: boolean, default: true}
        now: {type: integer, description: 'The `now` value from the plan. Required if `plan` is false'}
    Erasure:
      type: object
      properties:
        now: {type: integer, description: The log index at which the plan was made}
        until: {type: integer, description: '`olderThan` as a log index'}
        files: {type: integer}
        versions: {type: integer}
        bytes: {type: integer}
        some: {type: array, items: {type: string}, description: The first 10 affected paths}
        current: {type: integer, description: 'The number of current files, which are not erased'}
        shared: {type: array, items: {type: string}, description: The first 100 other paths that have the same content as an erased version. They keep that content}
        hasMoreShared: {type: boolean}
        otherReleases: {type: array, items: {type: string}, description: The first 100 corresponding paths in other releases of a published directory. They are not erased}
        related: {type: array, items: {type: string}, description: 'The first 100 conflict copies, swap files and backup files next to the path. They are not erased'}
        withOldAttributes: {type: array, items: {type: string}, description: The first 100 existing directories that keep their former extended attributes}
        index: {type: integer, description: The log index at which the erasure was committed}
    ClusterHistory:
      description: Times are milliseconds since 1970, or 0 if no server has reported them.
      type: object
      properties:
        completeSince: {type: integer, description: No server has pruned a version that was current after this time}
        deletedSince: {type: integer, description: Deleted and overwritten files can be restored back to this time}
        warnings: {type: array, items: {type: string}, description: Warnings about lost or early pruned versions and unfinished erasures}
    NodeHistory:
      description: Times are milliseconds since 1970.
      type: object
      properties:
        completeSince: {type: integer, description: This node has pruned no version that was current after this time}
        deletedSince: {type: integer, description: 'Since this time, this node has not pruned the last version of any deleted or overwritten file'}
        prunedEarlyBy: {type: [string, 'null'], enum: [history-bytes, history-count, disk, records, null], description: 'The limit that caused the last version of a file to be pruned before `history-age`'}
        erasing: {type: array, items: {type: string}, description: The members that have not finished an erasure}
    ListedEntry:
      type: object
      properties:
        name: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: [integer, 'null'], description: 'The size in bytes. For a directory, the total size of all files below it, or null if there are too many files to count. For a guest, the totals leave out the directories that the guest may not list, and are null for such a directory'}
        files: {type: [integer, 'null'], description: The number of files below a directory}
        revision: {type: string}
        mode: {type: string, description: The permissions in octal}
        modified: {type: [string, 'null'], format: date-time}
        node: {type: [string, 'null'], description: The node that made the last change to this entry or to anything below it}
        isConflictCopy: {type: boolean}
    Search:
      type: object
      properties:
        index: {type: integer}
        found: {type: array, items: {$ref: '#/components/schemas/Match'}}
    Match:
      type: object
      properties:
        path: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: [integer, 'null']}
        time: {type: integer, description: 'The time of the last change or of the deletion, in milliseconds since 1970'}
        isDeleted: {type: boolean}
        node: {type: [string, 'null'], description: The node that deleted the entry}
    Ruling:
      type: object
      properties:
        path: {type: string}
        ignored: {type: boolean}
        line: {type: [integer, 'null'], description: 'The number of the line in `.lockstepignore` that applies to the path'}
        rule: {type: [string, 'null'], description: The text of the rule that applies to the path}
        replicated: {type: boolean}
        generated: {type: [string, 'null'], description: 'The rule that marks the file as generated, so that it gets no conflict copies'}
        problems: {type: array, items: {type: string}, description: Lines of `.lockstepignore` that have no effect}
        generatedProblems: {type: array, items: {type: string}, description: Lines of `.lockstepgenerated` that have no effect}
        orderedProblems: {type: array, items: {type: string}, description: Lines of `.lockstepordered` that have no effect}
    History:
      type: object
      properties:
        path: {type: string}
        index: {type: integer}
        current: {type: [string, 'null'], description: The current revision}
        revisions: {type: array, items: {$ref: '#/components/schemas/Revision'}}
        unreached: {type: array, items: {type: string}, description: Nodes that did not respond}
    Revision:
      type: object
      properties:
        revision: {type: string}
        what: {type: string, description: '`created`, `edited`, `moved`, `conflict copy`, `deleted`, `released`, `dropped` or `undone`'}
        node: {type: string}
        time: {type: [string, 'null'], format: date-time, description: 'The time of the change, according to the clock of the node that made it'}
        type: {type: [string, 'null'], enum: [file, symlink, null], description: Null for a deletion}
        size: {type: integer}
        digest: {type: [string, 'null']}
        target: {type: [string, 'null']}
        mode: {type: [string, 'null']}
        modified: {type: [string, 'null'], format: date-time}
        from: {type: [string, 'null'], description: The path before a move}
        current: {type: boolean}
        heldBy: {type: array, items: {type: string}, description: The nodes that store the content of this revision}
        gone: {type: boolean, description: True if no node has the content any more}
        unfinished: {type: boolean, description: 'True if an application had the file open for writing, so that this revision may be incomplete'}
    Deletions:
      type: object
      properties:
        index: {type: integer}
        deletions: {type: array, items: {$ref: '#/components/schemas/Deletion'}}
    Deletion:
      description: >-
        A deleted file, a deleted directory, or a group of files that were deleted together in one directory.
      type: object
      properties:
        index: {type: integer, description: The first log index of the deletion}
        time: {type: integer, description: Milliseconds since 1970}
        node: {type: string}
        path: {type: string, description: The path of a directory ends with a slash}
        files: {type: integer}
        bytes: {type: integer, description: The total size of the deleted files}
        names: {type: array, items: {type: string}, description: 'The names of the deleted files, if their directory still exists'}
    Moment:
      description: >-
        A log index, an RFC 3339 time, or the word `deletion`, which restores what a directory had when it was
        last deleted
      type: [integer, string]
    Rewind:
      type: object
      required: [to]
      properties:
        to: {$ref: '#/components/schemas/Moment'}
        plan: {type: boolean, default: true, description: 'If true, only the plan is returned. Set it to false to perform the rewind'}
        now: {type: integer, description: 'The `now` value from the plan that the user approved. Changes after this log index are not reverted'}
        node: {type: string, description: Reverts only the changes that this node made}
        keepNew: {type: boolean, description: 'Keeps the files that were created after the point in time in `to`'}
    RewindPlan:
      description: The plan of a rewind. The numbers count files and symlinks.
      type: object
      properties:
        at: {type: integer, description: 'The point in time to rewind to, as a log index'}
        now: {type: integer}
        last: {oneOf: [{$ref: '#/components/schemas/Change'}, {type: 'null'}], description: The last change that is not reverted}
        back: {type: integer, description: The number of deleted files that will be restored}
        older: {type: integer, description: The number of files that will get older content or older attributes}
        moved: {type: integer, description: The number of files that will get their old name back}
        gone: {type: integer, description: The number of files that will be deleted}
        lost: {type: integer, description: 'The number of files that cannot be restored, because their old content is no longer available'}
        disputed: {type: integer, description: 'The number of files that will be left unchanged, because another node changed them later'}
        directories: {type: object, additionalProperties: {type: integer}, description: The same counts for directories}
        some: {type: object, additionalProperties: {type: array, items: {type: string}}, description: The first few paths for each of the counts}
        olderImages: {type: array, items: {$ref: '#/components/schemas/OlderImage'}, description: The databases that will be older than requested}
    OlderImage:
      description: >-
        The image of a SQLite database that is delivered for an earlier point in time. If the request gives a log index,
        only substitutes are listed. If it gives a time, every image is, because it lacks the transactions between its
        own time and the requested one.
      type: object
      properties:
        path: {type: string}
        time: {type: string, description: When the image was taken}
        node: {type: string, description: The node on which the database was written}
        isSubstitute: {type: boolean, description: 'Whether the image of that log index is no longer available, so that an older one takes its place'}
    RewindProgress:
      type: object
      properties:
        done: {type: integer}
        of: {type: integer}
        left: {type: array, items: {$ref: '#/components/schemas/Problem'}, description: The entries that were left unchanged. Present only in the last line}
        undo: {type: integer, description: 'The value of `to` that undoes this rewind. Present only in the last line'}
        olderImages: {type: array, items: {$ref: '#/components/schemas/OlderImage'}, description: The databases that are older than requested. Present only in the last line}
        error: {type: string, description: The reason why the rewind was interrupted. Present only in the last line}
    Conflicts:
      type: object
      properties:
        conflicts: {type: array, items: {$ref: '#/components/schemas/Conflict'}}
    Conflict:
      description: >-
        A conflict copy and the file that it conflicts with. `file` is the path of the original file. The other fields
        that start with `file` are null if the original file has since been deleted or renamed.
      type: object
      properties:
        copy: {type: string}
        copyRevision: {type: string}
        copyNode: {type: [string, 'null']}
        copyTime: {type: integer, description: Milliseconds since 1970}
        copyBytes: {type: integer}
        file: {type: string}
        fileRevision: {type: [string, 'null']}
        fileNode: {type: [string, 'null']}
        fileTime: {type: [integer, 'null'], description: Milliseconds since 1970}
        fileBytes: {type: [integer, 'null']}
    Settlement:
      type: object
      required: [copy, copyRevision, keep]
      properties:
        copy: {type: string}
        copyRevision: {type: string}
        fileRevision: {type: [string, 'null'], description: Null if the file does not exist}
        keep: {type: string, enum: [file, copy, both, merged], description: '`merged` is refused with status 409 if the changes overlap'}
    Settled:
      type: object
      properties:
        path: {type: string}
        revision: {type: string, description: The revision of the merged file}
    Merge:
      type: object
      properties:
        fileRevision: {type: string}
        copyRevision: {type: string}
        overlaps: {type: integer, description: The number of places at which both versions made different changes}
        fileLines: {type: array, items: {type: integer}, description: The first 20 lines of the common version that the file has changed}
        copyLines: {type: array, items: {type: integer}, description: The same for the conflict copy}
        text: {type: string, description: 'The merged text, with conflict markers around each overlap'}
    LockRequest:
      type: object
      required: [action, id]
      properties:
        action: {type: string, enum: [acquire, renew, record, release, abandon]}
        id: {type: string, description: 'A secret of 16 to 64 letters, digits and hyphens, such as a UUID'}
        takeover: {type: boolean, description: Takes the lock from a holder whose server stays silent while `acquire` is repeated}
        perMillis: {type: integer, description: The lock is not acquired if the last recorded run counts for this period}
        coveredIndex: {type: integer, description: 'For `record`, the log index up to which the run has handled all changes'}
        timeoutMillis: {type: integer, default: 30000, description: How long `release` waits for the files}
    LockHolder:
      type: [object, 'null']
      properties:
        path: {type: string}
        user: {type: string}
        node: {type: string}
        since: {type: integer, description: 'The time of the acquisition, in milliseconds since 1970'}
        token: {type: integer, description: 'The fencing token, which is the log index of the acquisition, plus an offset after `lockstep recover`'}
        isSilent: {type: boolean, description: Whether the holder has been challenged and has not answered yet}
    LockHolders:
      type: object
      properties:
        locks: {type: array, items: {$ref: '#/components/schemas/LockHolder'}}
    LockState:
      type: object
      properties:
        version: {type: integer, description: 0 if the lock is free}
        holder: {$ref: '#/components/schemas/LockHolder'}
        isGranted: {type: boolean, description: Whether the sender holds the lock and has a new lease}
        isRecent: {type: boolean, description: Whether the last recorded run counts for `perMillis`}
        coveredIndex: {type: integer, description: The value that the last run has recorded}
    LockResult:
      type: object
      properties:
        done: {type: boolean}
        unsettled: {type: array, items: {type: string}, description: 'The files that are not committed yet, in which case the lock is still held'}
    Trends:
      description: Each array has one value per minute, up to the current minute.
      type: object
      properties:
        firstMinute: {type: integer, description: 'The minute of the first value, in minutes since 1970'}
        changes: {type: array, items: {type: integer}, description: The number of entries that commits have changed}
        sentBytes: {type: array, items: {type: integer}, description: The bytes sent to other nodes}
        lag: {type: array, items: {type: integer}, description: The largest measured number of commits that were not written to the folder}
        historyBytes: {type: array, items: {type: integer}, description: The disk usage of the old versions}
    Changes:
      type: object
      properties:
        index: {type: integer, description: All changes up to this log index are included}
        first: {type: integer, description: The oldest log index whose changes are still available}
        changes: {type: array, items: {$ref: '#/components/schemas/Change'}}
    UnknownChanges:
      type: object
      properties:
        error: {type: string}
        code: {type: string, enum: [gone]}
        first: {type: integer}
    Change:
      type: object
      properties:
        index: {type: integer, description: The log index. All changes with the same index form one atomic step}
        what: {$ref: '#/components/schemas/Kind'}
        path: {type: string}
        from: {type: [string, 'null'], description: 'The previous path, if the entry was moved. An `edited` change can have a previous path, too'}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: [integer, 'null']}
        digest: {type: [string, 'null'], description: The digest of the content. It is also null if the caller may not read the file}
        mode: {type: string, description: The permissions in octal}
        revision: {type: string}
        node: {type: string}
        who: {type: [string, 'null'], description: 'The person who made the change, if known'}
        rewind: {type: boolean, description: 'Whether a rewind made the change. Rewinds before version 1.2 are not marked'}
        time: {type: [string, 'null'], format: date-time, description: 'The time of the change, according to the clock of the node that made it'}
        placed: {type: [boolean, 'null'], description: Whether this node has written the change to its folder. Always null in the journal}
        target: {type: [string, 'null'], description: The target of a symlink}
        modified: {type: [string, 'null'], format: date-time}
        owner: {type: [string, 'null']}
        group: {type: [string, 'null']}
        id: {type: [integer, 'null'], description: Identifies the entry across renames}
        changed: {type: [string, 'null'], description: 'The revision that last changed the content, the attributes or the path'}
    Entry:
      type: object
      properties:
        path: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: integer, description: Present only for files}
        digest: {type: [string, 'null'], description: Present only for files}
        target: {type: string, description: Present only for symlinks}
        mode: {type: string}
        modified: {type: string, format: date-time}
        owner: {type: string, description: 'A user name, a numeric ID such as `+1000`, or an empty string'}
        group: {type: string, description: 'A group name, a numeric ID or an empty string, optionally followed by an ACL'}
        revision: {type: string}
        id: {type: integer, description: Identifies the entry across renames}
        changed: {type: string, description: 'The revision that last changed the content, the attributes or the path'}
        end: {type: boolean, description: 'The only field of the last line, if the request has the parameter `end`'}
    Timeline:
      type: object
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        first: {type: integer}
        buckets: {type: array, items: {$ref: '#/components/schemas/Bucket'}}
        deletions: {type: array, items: {$ref: '#/components/schemas/LargeDeletion'}}
    Bucket:
      type: object
      properties:
        made: {type: integer}
        edited: {type: integer}
        deleted: {type: integer}
    LargeDeletion:
      type: object
      properties:
        index: {type: integer, description: 'To undo the deletion, rewind to `index - 1`'}
        time: {type: string, format: date-time}
        node: {type: string}
        path: {type: string}
        files: {type: integer}
    CommitsEvent:
      description: 'A summary of the committed changes to files and symlinks, in at most 40 items.'
      type: object
      properties:
        index: {type: integer, x-hidden-from-guests: true}
        changes: {type: array, items: {$ref: '#/components/schemas/CommitLine'}, x-hidden-from-guests: true}
    CommitLine:
      description: >-
        Changes that one node made in one directory are combined into one item, whose `path` ends with a slash.
      type: object
      properties:
        at: {type: integer, description: Milliseconds since 1970}
        node: {type: string}
        what: {type: string, enum: [created, edited, moved, deleted, conflict]}
        path: {type: string}
        from: {type: [string, 'null']}
        count: {type: integer}
        bytes: {type: integer}
    PulseEvent:
      description: This event is sent once per second while there is activity.
      type: object
      properties:
        second: {type: integer, description: Seconds since 1970}
        placed: {type: object, additionalProperties: {type: integer}, description: The number of entries that each node wrote to its folder in that second}
        lastMinute: {type: object, additionalProperties: {type: integer}, description: The number of committed changes in each second of the last minute}
    Sync:
      type: object
      properties:
        up: {type: boolean, description: Also waits until all reachable servers have written the changes to their folders}
        all: {type: boolean, description: 'Also waits until all servers have written the changes to their folders, and fails if a server does not respond'}
        scan: {type: boolean, description: Rescans the folder first}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, in milliseconds. The maximum is one hour'}
    Synced:
      type: object
      properties:
        done: {type: boolean}
        index: {type: integer, description: A log index that includes all changes made before the request}
        unsettled: {type: array, items: {type: string}, description: The reasons why the request is still waiting. A guest learns only whether the list is empty}
        absent: {type: array, items: {type: string}, description: Servers that do not respond}
        unplaced: {type: array, items: {$ref: '#/components/schemas/Unplaced'}, description: Files that a server cannot write. The request does not wait for them}
        joining: {type: array, items: {type: string}, description: 'With `all` or `up`, the servers that are still joining the cluster. The request does not wait for them, so any file may be missing from their folders'}
        changing: {type: array, items: {$ref: '#/components/schemas/ChangingFile'}, description: 'Files on this node that change faster than the node can read them. They are not committed, even if `done` is true'}
    ChangingFile:
      type: object
      properties:
        path: {type: string, x-hidden-from-guests: true}
        reason: {type: string}
        code: {type: string, enum: [other]}
    Unplaced:
      type: object
      properties:
        node: {type: string}
        path: {type: [string, 'null'], x-hidden-from-guests: true}
        reason: {type: string, x-hidden-from-guests: true}
    Gather:
      type: object
      properties:
        scan: {type: boolean, description: Makes each server rescan its files first}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, in milliseconds. The maximum is one hour'}
    Gathered:
      type: object
      properties:
        done: {type: boolean}
        index: {type: integer, description: 'A log index that includes the changes of the other servers, or -1 if these changes are not all committed yet'}
        unsettled: {type: array, items: {type: string}, description: The reasons why the request is still waiting. A guest learns only whether the list is empty}
        absent: {type: array, items: {type: string}, description: Servers that do not respond}
        older: {type: array, items: {type: string}, description: 'Always empty'}
    Cluster:
      type: object
      properties:
        node: {type: string, description: The node that handled this request}
        version: {type: string}
        commit: {type: [string, 'null']}
        now: {type: integer, description: Milliseconds since 1970}
        folder: {type: string}
        entries: {type: integer}
        bytes: {type: integer}
        conflicts: {type: integer}
        tooFewHolders: {type: integer, description: The number of versions that are stored on fewer than a majority of the servers}
        isRedundant: {type: boolean, description: 'True if the servers have finished counting, and `tooFewHolders` is 0'}
        committed: {type: integer, description: The highest commit index of any member}
        verdict: {$ref: '#/components/schemas/Verdict'}
        findings: {type: array, items: {$ref: '#/components/schemas/Finding'}, description: 'All findings, beginning with the most urgent one'}
        history: {$ref: '#/components/schemas/ClusterHistory'}
        transfers: {type: array, items: {$ref: '#/components/schemas/Transfer'}, description: Up to 5 file transfers that are larger than 8 MiB or have been running for a second}
        offeredPlaces: {type: array, items: {$ref: '#/components/schemas/OfferedPlace'}, x-hidden-from-guests: true, description: 'Directories that were added with `lockstep place` on other members, but not on this member'}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
    Verdict:
      description: |
        The most urgent finding about the cluster. `kind` has one of these values:

        - `well`: the cluster is healthy.
        - `alone`: the cluster has too few voters to tolerate the failure of a node.
        - `behind`, `burst`: changes are being replicated.
        - `down`: a member does not respond.
        - `first`: the folder is empty.
        - `full`: a disk is full.
        - `halted`: deletions are halted.
        - `holders`: some versions are stored on too few servers.
        - `lost`: no server has the content of a file.
        - `minority`: the cluster has no quorum.
        - `mount`: an application writes into a directory that is no longer its Kubernetes volume.
        - `older`: a folder was restored to an older state.
        - `place`: a directory added with `lockstep place` is no longer replicated.
        - `split`: a machine in the list of `lockstep up --with` belongs to another cluster.
        - `stalled`: changes are pending, but no data is being transferred.
        - `stuck`: some entries are not replicated for another reason, or a hook fails.
        - `version`: two members run incompatible versions of Lockstep.
        - `watch`: inotify does not watch the whole folder.
      type: object
      properties:
        code: {type: string, description: 'The code of the finding, or `healthy`, `folder-empty` or `no-failover`'}
        kind: {type: string, enum: [well, alone, behind, burst, down, first, full, halted, holders, lost, minority, mount, older, place, split, stalled, stuck, version, watch]}
        tone: {type: string, enum: [ok, busy, later, now], description: '`ok` means that no action is needed. `busy` means that the situation will resolve itself. `later` means that action is needed but can wait. `now` means that you should act immediately'}
        node: {type: [string, 'null']}
        since: {type: [integer, 'null'], description: Milliseconds since 1970}
        title: {type: string}
        when: {type: [string, 'null'], description: 'A text that says how urgent the `steps` are'}
        text: {type: string}
        steps: {type: array, items: {$ref: '#/components/schemas/Step'}}
        warning: {type: [string, 'null']}
        done: {type: [integer, 'null'], description: 'The number of changes that are finished, out of `total`'}
        total: {type: [integer, 'null']}
        also: {type: array, items: {type: string}, description: 'Additional, less urgent findings'}
    Finding:
      type: object
      properties:
        code: {type: string, description: A stable name from docs/troubleshooting.md. Later versions may add codes}
        severity: {type: string, enum: [notice, busy, later, now]}
        subject: {type: string, description: 'The name of a member, or `cluster`'}
        title: {type: string}
        text: {type: string}
        steps: {type: array, items: {$ref: '#/components/schemas/Step'}}
    Step:
      type: object
      properties:
        text: {type: string}
        command: {type: [string, 'null']}
        page: {type: [string, 'null'], description: The dashboard page for this step}
    Transfer:
      type: object
      properties:
        path: {type: [string, 'null'], x-hidden-from-guests: true}
        bytes: {type: integer}
        from: {type: string}
        to: {type: array, items: {$ref: '#/components/schemas/Receiver'}}
    Receiver:
      type: object
      properties:
        node: {type: string}
        bytes: {type: integer, description: The number of bytes received so far}
        bytesPerSecond: {type: [integer, 'null']}
        secondsLeft: {type: [integer, 'null']}
    OfferedPlace:
      type: object
      properties:
        directory: {type: string}
        name: {type: string, description: The name of the directory in the replicated folder}
        nodes: {type: array, items: {type: string}}
    Node:
      description: >-
        A member of the cluster. `version` and all the fields after it come from the last report of the member, and are
        null until its first report arrives.
      type: object
      properties:
        node: {type: string}
        address: {type: string}
        role: {type: [string, 'null'], description: 'The Raft role of the member, or null while it does not respond'}
        votes: {type: boolean}
        witness: {type: boolean}
        reader: {type: boolean}
        halted: {type: boolean, description: Whether the member has halted deletions}
        tone: {type: string, enum: [ok, busy, 'off', later, now], description: 'The same values as `tone` in the verdict. `off` means that the member does not respond'}
        why: {type: string}
        note: {type: [string, 'null']}
        answers: {type: boolean}
        heard: {type: integer, description: Milliseconds since 1970}
        version: {type: [string, 'null']}
        commit: {type: [string, 'null']}
        started: {type: [integer, 'null'], description: Milliseconds since 1970}
        applied: {type: [integer, 'null'], description: The last log index that the member has applied to its catalog}
        placed: {type: [integer, 'null'], description: The last log index that the member has written to its folder}
        behind: {type: [integer, 'null'], description: The number of commits that the member has not yet written to its folder}
        pending: {type: [integer, 'null'], description: The number of local changes on the member that are not committed yet}
        toPlace: {type: [integer, 'null']}
        placedEntries: {type: [integer, 'null'], description: The number of entries that the member has written to its folder since it started}
        entries: {type: [integer, 'null']}
        diskBytes: {type: [integer, 'null']}
        freeBytes: {type: [integer, 'null']}
        historyBytes: {type: [integer, 'null']}
        watching: {type: [string, 'null'], enum: [all, some, null], description: '`some` if inotify does not watch the whole folder, so that some changes are found only by rescans'}
        watchedDirectories: {type: [integer, 'null']}
        unsupported: {type: [integer, 'null']}
    Status:
      type: object
      properties:
        node: {type: string}
        version: {type: string}
        commit: {type: [string, 'null']}
        startedMillis: {type: integer}
        role: {type: string, enum: [leader, follower, candidate, learner]}
        leader: {type: [string, 'null']}
        term: {type: integer}
        commitIndex: {type: integer}
        appliedIndex: {type: integer}
        placedIndex: {type: integer}
        snapshotIndex: {type: integer}
        pending: {type: integer, description: The number of local changes that are not committed yet}
        pendingPaths: {type: array, items: {type: string}, x-hidden-from-guests: true}
        isFindingMore: {type: boolean, description: 'True if some directories have not been scanned yet, so that `pending` is too low'}
        toPlace: {type: integer}
        placedEntries: {type: integer}
        waiting: {type: array, items: {$ref: '#/components/schemas/Problem'}, description: 'Some of the pending changes that are being held back, with the reason for each', x-hidden-from-guests: true}
        unplaceable: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        noRoom: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: 'Files that cannot be stored on a majority of the servers, for lack of free space'}
        unreadable: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        changing: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: Files that change faster than the node can read them}
        unsupported: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        ownersUnset: {type: string, x-hidden-from-guests: true, description: Users and groups that this node cannot set as the owners of files}
        droppedBits: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: Up to 20 directories whose setgid or sticky bit on this node differs from the replicated mode}
        places: {type: array, items: {$ref: '#/components/schemas/Place'}, x-hidden-from-guests: true}
        loosePlaces: {type: array, items: {$ref: '#/components/schemas/LoosePlace'}, x-hidden-from-guests: true, description: 'Directories that were added with `lockstep place` and are no longer replicated'}
        noLeases: {type: [string, 'null'], description: 'The reason why the node cannot use file leases, without which it may not notice that a file is open'}
        misfits: {type: array, items: {type: string}, description: Members whose Lockstep version is incompatible with the version of this node}
        otherClusters: {type: array, items: {type: string}, x-hidden-from-guests: true, description: 'The addresses of the machines that `lockstep up --with` lists and that have the shared secret, but belong to another cluster'}
        pod:
          type: [object, 'null']
          x-hidden-from-guests: true
          description: Null unless the node runs in a pod of the Helm chart
          properties:
            name: {type: string, description: '`NAMESPACE/NAME`'}
            staleMount: {type: [string, 'null'], description: Describes an application on this machine that writes into a directory that is no longer its volume}
        conflicts: {type: integer}
        entries: {type: integer}
        fileBytes: {type: integer}
        watch: {type: string, enum: [ok, degraded]}
        watchReason: {type: [string, 'null'], x-hidden-from-guests: true}
        watchCode: {type: [string, 'null'], description: 'The code of `watchReason`: `inotify-watches` or `inotify-instances` if that limit is reached, or `other`'}
        watchedDirectories: {type: integer}
        deletionsHalted: {type: [string, 'null'], x-hidden-from-guests: true, description: 'The reason why deletions are halted, or null if they are not halted'}
        haltCode: {type: [string, 'null'], description: 'The code of `deletionsHalted`: `files-missing` if `lockstep resume --deletions` would end the halt, or `other`'}
        missing: {type: integer, description: The number of missing entries that caused deletions to be halted}
        olderFolder: {type: boolean, description: True if the folder was restored to an older state. Local changes are then not replicated}
        hasQuorum: {type: boolean}
        inSync: {type: boolean, description: 'True if the folder matches the catalog at `placedIndex`'}
        catchingUp:
          type: [object, 'null']
          description: >-
            The progress of catching up. Null once the folder has all files that were committed before the node started
          properties:
            files: {type: integer, description: 'The number of files, directories and symlinks that are already in the folder'}
            filesTotal: {type: integer, description: 'The expected total. All four numbers are 0 while the node is still reading the log'}
            bytes: {type: integer}
            bytesTotal: {type: integer}
            secondsLeft: {type: [integer, 'null'], description: 'The remaining time, estimated from the progress in the last 30 seconds'}
        folder: {type: string}
        diskBytes: {type: integer, description: 'The size of the disk, or -1 if unknown'}
        freeBytes: {type: integer, description: 'The free space on the disk, or -1 if unknown'}
        disks:
          type: object
          properties:
            folderDisk: {type: string, description: 'The mount point and the device of the folder'}
            stateDisk: {type: string, description: 'The mount point and the device of the state directory'}
            stateFreeBytes: {type: integer, description: 'The free space on the disk of the state directory, or -1 if unknown'}
            reserveBytes: {type: integer, description: 'The space that the node holds on that disk, and can release'}
            isReserveShort: {type: boolean, description: 'Whether the node has needed its reserve, and the disk still has little free space'}
            isLogPaused: {type: boolean, description: 'Whether the node accepts no changes, because that disk is full'}
        historyBytes: {type: integer}
        history: {$ref: '#/components/schemas/NodeHistory'}
        holders: {$ref: '#/components/schemas/Holders'}
        undone: {$ref: '#/components/schemas/Undone'}
        pid: {type: integer}
        receiving: {type: array, items: {$ref: '#/components/schemas/Incoming'}}
        peers: {type: array, items: {$ref: '#/components/schemas/Peer'}}
        selfCheck: {$ref: '#/components/schemas/SelfCheck'}
        databases:
          type: object
          properties:
            contested: {type: array, items: {type: string}, x-hidden-from-guests: true, description: The databases that are written on this node while another server's version waits}
            uncopied: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: The databases of which this node cannot take an image}
            warnings: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: 'The databases in use that are not protected, or are too large'}
            copies: {type: array, items: {type: string}, x-hidden-from-guests: true, description: The conflict copies of SQLite databases}
            lagMillis: {type: integer, description: 'How long the oldest SQLite transaction has waited to leave this node, or to be written to its folder'}
        builds: {type: array, items: {$ref: '#/components/schemas/Build'}, description: 'The Lockstep version of each member, according to its last report. A request to `/v1/cluster` refreshes the reports'}
        locks: {type: array, items: {$ref: '#/components/schemas/LockHolder'}, description: The locks that are held, x-hidden-from-guests: true}
        mirrors:
          type: object
          properties:
            served: {type: integer, description: The number of mirrors that have used this node in the last 30 seconds}
            limit: {type: integer}
            behind: {type: integer, description: The number of mirrors that are fetching or applying changes}
            lagMillis: {type: integer, description: The longest time for which one of them has been behind}
    Place:
      type: object
      properties:
        directory: {type: string}
        name: {type: string, description: The name of the directory in the replicated folder}
    LoosePlace:
      type: object
      properties:
        directory: {type: string}
        reason: {type: string}
    Holders:
      type: object
      properties:
        tooFew: {type: integer, description: The number of versions that this server lacks and that fewer than a majority of the servers store. Each version is counted on only one server}
        isLasting: {type: boolean, description: 'True if `tooFew` has not decreased for a minute'}
        isCounting: {type: boolean, description: True while the node is still counting}
        none: {type: integer, description: The number of files whose content no voter has}
        goneVersions: {type: integer, description: 'The number of old versions that no server has, whether they were lost or pruned early'}
        goneUntil: {type: integer, description: 'When the newest of these versions was replaced, in milliseconds since 1970, or 0'}
    Undone:
      description: 'The local changes that a reader has reverted, and the copies that it has saved of them.'
      type: object
      properties:
        changes: {type: integer, description: The number of changes that the reader has reverted since it started}
        lastWritten: {type: [string, 'null'], x-hidden-from-guests: true}
        files: {type: integer}
        bytes: {type: integer}
        unsent: {type: integer, description: The number of reverted versions that are not recorded in the history yet}
        isLarge: {type: boolean}
        directory: {type: string}
    Incoming:
      type: object
      properties:
        digest: {type: string, x-hidden-from-guests: true}
        path: {type: [string, 'null'], x-hidden-from-guests: true}
        sizeBytes: {type: integer}
        receivedBytes: {type: integer}
        from: {type: string}
        bytesPerSecond: {type: integer}
    Peer:
      description: >-
        The replication state of another member. Only the leader knows these numbers. Other nodes report -1.
      type: object
      properties:
        node: {type: string}
        address: {type: string}
        matchIndex: {type: integer}
        lag: {type: integer}
        silentMillis: {type: integer}
    SelfCheck:
      type: object
      properties:
        isOn: {type: boolean}
        finishedMillis: {type: integer, description: 'The time when the last complete scrub finished, in milliseconds since 1970, or 0 if none has finished'}
        filesLeft: {type: integer}
        repaired: {type: integer, description: The number of files that were repaired since the node started}
        differences: {type: array, items: {type: string}, x-hidden-from-guests: true, description: The differences that could not be repaired}
    Build:
      type: object
      properties:
        node: {type: string}
        version: {type: [string, 'null']}
        commit: {type: [string, 'null']}
    StateParts:
      type: object
      properties:
        parts: {type: array, items: {$ref: '#/components/schemas/StatePart'}}
    StatePart:
      type: object
      properties:
        part: {type: string}
        files: {type: integer}
        bytes: {type: integer}
        bound: {type: string, description: A text that describes the size limit of this part}
    Tree:
      type: object
      properties:
        node: {type: string}
        index: {type: integer}
        catalogDigest: {type: string, description: This digest is the same on all nodes at the same log index}
        folderDigest: {type: string, description: 'Equal to `catalogDigest` once the folder has caught up'}
        entries: {type: integer}
        differences: {type: array, items: {type: string}, description: The first paths at which the folder differs from the catalog}
        uncompared: {type: array, items: {type: string}, description: 'In a verification, those of the `differences` that prove nothing, such as changes in progress'}
    Trace:
      type: object
      properties:
        stages: {type: array, items: {$ref: '#/components/schemas/Stage'}}
    Stage:
      type: object
      properties:
        node: {type: string}
        stage: {type: string}
        ended: {type: integer, description: Milliseconds since 1970}
        tookMillis: {type: number}
    PathState:
      type: object
      properties:
        path: {type: string}
        servers: {type: array, items: {$ref: '#/components/schemas/PathOnServer'}}
    PathOnServer:
      type: object
      properties:
        node: {type: string}
        state: {type: string, enum: [there, not there, older version, ignored, not replicated, not committed, not placed, unknown]}
        cause: {type: string, description: The cause of the state. Empty if the state needs no explanation, x-hidden-from-guests: true}
        advice: {type: string, description: What to do. Empty if no action is needed}
    Folders:
      type: object
      properties:
        folders: {type: array, items: {$ref: '#/components/schemas/Folder'}}
    Folder:
      type: object
      properties:
        folder: {type: string}
        url: {type: string}
        isOwn: {type: boolean, description: True for the folder whose node handled this request}
    Members:
      type: object
      properties:
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        hasJoined: {type: boolean, description: Whether the node that handled this request has finished joining the cluster}
    Member:
      type: object
      properties:
        node: {type: string}
        store: {type: string, description: The digest of the key of the member}
        address: {type: string}
        votes: {type: boolean}
        witness: {type: boolean}
        reader: {type: boolean}
        version: {type: [string, 'null']}
        commit: {type: [string, 'null']}
    Dismissal:
      type: object
      required: [node]
      properties:
        node: {type: string}
        force: {type: boolean, description: Proceeds even if the quorum or the last copy of a file would be lost}
    Renewal:
      type: object
      properties:
        store: {type: string, description: The ID that this node will have with its new key}
    TransferVote:
      type: object
      required: [node, to]
      properties:
        node: {type: string, description: The voter}
        to: {type: string, description: A reader whose changes are replicated}
    PrepareLoss:
      type: object
      required: [node]
      properties:
        node: {type: string, description: The voter}
    Address:
      type: object
      required: [node, address]
      properties:
        node: {type: string}
        address: {type: string, description: '`HOST:PORT`'}
    Leader:
      type: object
      required: [node]
      properties:
        node: {type: string}
    Lines:
      type: object
      properties:
        lines: {type: array, items: {$ref: '#/components/schemas/Line'}}
    Line:
      type: object
      properties:
        node: {type: string}
        passes: {type: string, enum: [all, small, nothing], description: 'Which packets get through the link. `small` means that large packets are lost'}
        roundTripMicros: {type: [integer, 'null']}
        isFar: {type: boolean}
        sendRate: {type: [integer, 'null'], description: Bytes per second}
        receiveRate: {type: [integer, 'null'], description: Bytes per second}
    Verify:
      type: object
      properties:
        deep: {type: boolean, description: Makes every node also read all its files and verify their digests}
        continue: {type: boolean, description: Waits for the deep verification that is already in progress}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait for pending changes, in milliseconds. The maximum is one hour. Comparing a large folder takes additional time'}
    Verification:
      type: object
      properties:
        same: {type: boolean}
        inconclusive: {type: boolean, description: 'True if `same` is false only because some nodes or files could not be compared'}
        trees: {type: array, items: {$ref: '#/components/schemas/Tree'}}
        unreached: {type: array, items: {type: string}}
        deep: {type: array, items: {$ref: '#/components/schemas/Reading'}}
    Reading:
      type: object
      properties:
        node: {type: string}
        running: {type: boolean}
        files: {type: integer}
        filesTotal: {type: integer}
        bytes: {type: integer}
        damaged: {type: array, items: {$ref: '#/components/schemas/Problem'}}
        unreadable: {type: array, items: {$ref: '#/components/schemas/Problem'}}
        good: {type: boolean, description: True if every file that was read is intact or has been repaired}
    Owners:
      type: object
      properties:
        owners: {type: string, enum: [names, numbers]}
    UseNumbers:
      type: object
      properties:
        convert: {type: boolean, description: Also converts the owners of existing entries to the numeric IDs that they have on this server}
    NumbersUsed:
      type: object
      properties:
        done: {type: boolean}
        changed: {type: boolean}
        converted: {type: integer, description: 'The number of entries that were converted. Present only with `convert`'}
        left: {type: integer, description: 'The number of entries that were not converted. Present only with `convert`'}
    Reloaded:
      type: object
      properties:
        applied: {type: array, items: {type: string}}
        needRestart: {type: array, items: {type: string}}
    FailingHooks:
      type: object
      properties:
        failing: {type: array, items: {type: string}, description: The names of the failing hooks}
    Me:
      type: object
      properties:
        name: {type: string}
        role: {type: string, enum: [guest, read, write, admin]}
        mayAdd: {type: boolean}
        readOnly: {type: [string, 'null'], description: 'The reason why this node does not accept changes, or null if it accepts them'}
    Credentials:
      type: object
      properties:
        access: {type: array, items: {$ref: '#/components/schemas/Credential'}}
    Credential:
      type: object
      properties:
        name: {type: string}
        role: {type: string, enum: [read, write, admin]}
        allServers: {type: boolean, description: Present only if all servers accept the credential}
        path: {type: string, description: Present only if the credential is confined to this directory}
    NewClusterCredential:
      type: object
      required: [name, role]
      properties:
        name: {type: string}
        role: {type: string, enum: [read, write, admin]}
        secret: {type: string, description: 'The secret to use. By default, the node generates one'}
        path: {type: string, description: 'The only directory that the credential may read. It requires the role `read`'}
    SharedSecret:
      type: object
      properties:
        secret: {type: string}
        servers:
          type: array
          items:
            type: object
            properties:
              url: {type: string}
              fingerprint: {type: string, description: The SHA-256 hash of the server's certificate}
              namedUrl: {type: string, description: 'The URL with a name from the certificate, unless the certificate is self-signed'}
    NewCredential:
      type: object
      required: [name, role]
      properties:
        name: {type: string, description: 'Up to 64 letters, digits, dots, hyphens and underscores'}
        role: {type: string, enum: [read, write, admin]}
        secret: {type: string, description: 'An existing secret that was created for another folder, to be used instead of a new secret'}
    Revocation:
      type: object
      required: [name]
      properties:
        name: {type: string}
    SignIn:
      type: object
      required: [role]
      properties:
        role: {type: string, enum: [read, write, admin]}
        name: {type: string, description: 'The name of the person, which is shown in the journal'}
