openapi: 3.1.0
info:
  title: Lockstep
  version: '1'
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    The HTTP API of a node. [api.md](api.md) explains access, conventions and limits.

    The slashes of a `{path}` must not be encoded, although most generated clients encode them by default.
    If the path is empty, the slash before it may be left out.

    | extension | meaning |
    |---|---|
    | `x-role` | the lowest role that may use the operation: `anybody`, `read`, `write` or `admin` |
    | `x-guests` | whether a local user who is no administrator may: `allowed`, `refused`, or `as-on-disk` for the path |
    | `x-needs` | `folder`: a witness answers 409. `writer`: so does a reader that takes no changes |
    | `x-hidden-from-guests` | a guest gets this field empty, null, or as `only administrators see this` |
servers:
  - url: http://127.0.0.1:9001
    description: On the same machine, where the kernel says which user calls
  - url: https://{server}:9443
    description: From other machines, if `https` is set, with a credential
    variables: {server: {default: server1}}
security: [{}, {credential: []}]
tags:
  - {name: Files, description: 'Reading, writing and finding files'}
  - {name: History, description: 'Old revisions, rewinds and conflicts'}
  - {name: Changes, description: What has changed}
  - {name: Barriers, description: Waiting for changes}
  - {name: State, description: Monitoring}
  - {name: Members, description: Servers and their leader}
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
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/revision'
        - $ref: '#/components/parameters/at'
        - $ref: '#/components/parameters/consistency'
        - {name: show, in: query, schema: {type: boolean}, description: 'If present, a browser displays pictures, PDF, sound and video instead of saving them'}
        - {name: Range, in: header, schema: {type: string}, description: One range of bytes. The rest of the file is not read}
        - {name: If-Range, in: header, schema: {type: string}, description: 'The range only of this revision, else the whole file'}
        - {name: If-None-Match, in: header, schema: {type: string}, description: Revisions that the client has}
        - $ref: '#/components/parameters/If-Match'
      responses:
        '200':
          description: The bytes
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
            Lockstep-Kind: {$ref: '#/components/headers/Lockstep-Kind'}
          content: {application/octet-stream: {}}
        '206':
          description: The range
          content: {application/octet-stream: {}}
        '304': {description: The client has this revision}
        '404': {$ref: '#/components/responses/Error', description: The path or the revision is unknown}
        '409': {$ref: '#/components/responses/Error', description: 'The path is a directory, or is being changed'}
        '410': {$ref: '#/components/responses/Error', description: 'No node has the bytes any more, or the moment is too long ago'}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '416': {$ref: '#/components/responses/Error', description: The range is outside the file}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        default: {$ref: '#/components/responses/Error'}
    put:
      operationId: writeFile
      tags: [Files]
      summary: Write a file
      description: >-
        Creates missing directories. New entries inherit the group and the default ACL of their directory, as on the
        disk. The log decides the conditions: of several clients that ask at once, on whichever nodes, one succeeds
        and the others get 412. A body that breaks off changes nothing.
      x-role: write
      x-guests: as-on-disk
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
        - $ref: '#/components/parameters/If-Match'
        - {name: If-None-Match, in: header, schema: {type: string}, description: '`*` writes only if nothing is at the path'}
        - {name: Lockstep-Upload, in: header, schema: {type: string, pattern: '^[A-Za-z0-9-]{16,64}$'}, description: 'An id of your choice, such as a UUID, by which a broken upload can be continued'}
        - {name: Lockstep-Offset, in: header, schema: {type: integer}, description: The number of bytes that the node has received of this upload}
        - {name: Content-Range, in: header, schema: {type: string}, description: 'The same as `bytes FIRST-LAST/SIZE`, up to the end of the file'}
      requestBody:
        content: {application/octet-stream: {}}
      responses:
        '200':
          description: The file was replaced
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}
        '201':
          description: The file is new
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Written'}}}
        '409': {$ref: '#/components/responses/Error', description: 'Something is in the way, such as a directory, a file above the path, or a reserved or ignored name'}
        '412': {$ref: '#/components/responses/Error', description: A condition does not hold}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        '507': {$ref: '#/components/responses/Error', description: The disk of this node has no room}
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
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '409': {$ref: '#/components/responses/Error', description: The path is a directory}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/uploads/{id}:
    get:
      operationId: readUpload
      tags: [Files]
      summary: Ask how much of a broken upload has arrived
      description: >-
        Ask the same node, as the same user. It keeps up to 64 broken uploads for ten minutes, and none over a
        restart.
      x-role: read
      x-guests: allowed
      parameters:
        - $ref: '#/components/parameters/upload'
      responses:
        '200':
          description: The offset at which to continue
          content: {application/json: {schema: {$ref: '#/components/schemas/Upload'}}}
        default: {$ref: '#/components/responses/Error'}
    delete:
      operationId: cancelUpload
      tags: [Files]
      summary: Give up a broken upload
      x-role: write
      x-guests: allowed
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/upload'
      responses:
        '204': {description: The node has forgotten it}
        default: {$ref: '#/components/responses/Error'}

  /v1/list/{path}:
    get:
      operationId: list
      tags: [Files]
      summary: List a directory
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 10000, minimum: 1, maximum: 10000}, description: At most so many}
        - {name: after, in: query, schema: {type: string}, description: Continues after this name}
        - {name: deleted, in: query, schema: {type: boolean}, description: 'Also lists the deleted paths below it. Not together with `at`'}
        - $ref: '#/components/parameters/at'
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: 'Its entries, or the one file at the path'
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Listing'}}}
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '410': {$ref: '#/components/responses/Error', description: The moment is too long ago}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        default: {$ref: '#/components/responses/Error'}

  /v1/archive/{path}:
    get:
      operationId: archive
      tags: [Files]
      summary: Download a directory as a ZIP archive
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: name, in: query, schema: {type: array, items: {type: string}}, description: Only these entries}
        - {name: except, in: query, schema: {type: array, items: {type: string}}, description: All but these entries}
        - {name: check, in: query, schema: {type: boolean}, description: 'If present, only asks whether the archive can be made'}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: The directory at one moment
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/zip: {}}
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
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
      responses:
        '204': {description: Created}
        '409': {$ref: '#/components/responses/Error', description: 'Something is in the way, such as a directory, a file above the path, or a reserved or ignored name'}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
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
        - {name: until, in: query, schema: {type: string}, description: Files that were changed after this log index or time stay. By default now}
        - $ref: '#/components/parameters/If-Match'
      responses:
        '202':
          description: 'Not done after 5 seconds. Send the request again with this `until`'
          content: {application/json: {schema: {$ref: '#/components/schemas/Unfinished'}}}
        '204': {description: Deleted}
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/move/{path}:
    post:
      operationId: move
      tags: [Files]
      summary: Move a file or directory to a free path
      description: A place or a mounted disk cannot be moved.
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
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '409': {$ref: '#/components/responses/Error', description: 'The destination is taken, or something else is in the way'}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/copy/{path}:
    post:
      operationId: copy
      tags: [Files]
      summary: Copy a file or symlink to a free path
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
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
        '409': {$ref: '#/components/responses/Error', description: 'The destination is taken, or something else is in the way'}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/search:
    get:
      operationId: search
      tags: [Files]
      summary: 'Find entries by parts of their paths, deleted ones too'
      description: 'The path must contain each word, and the name at least one. Case and accents do not matter.'
      x-role: read
      x-guests: as-on-disk
      parameters:
        - {name: q, in: query, required: true, schema: {type: string}, description: The words}
        - {name: limit, in: query, schema: {type: integer, default: 50, minimum: 1, maximum: 1000}, description: At most so many}
      responses:
        '200':
          description: The best matches first
          content: {application/json: {schema: {$ref: '#/components/schemas/Search'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/ignored/{path}:
    get:
      operationId: ignored
      tags: [Files]
      summary: Ask whether a path is ignored or generated
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: type, in: query, schema: {type: string}, description: '`directory` judges a path at which nothing is yet as a directory'}
      responses:
        '200':
          description: The rule that decides
          content: {application/json: {schema: {$ref: '#/components/schemas/Ruling'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/forget/{path}:
    post:
      operationId: forget
      tags: [Files]
      summary: Stop replicating a path that is ignored now
      description: The files stay on every node.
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
          description: '`command` says how many entries were forgotten'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'No rule ignores the path, or the order has failed'}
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
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 1000}, description: At most so many}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: The newest first
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/json: {schema: {$ref: '#/components/schemas/History'}}}
        '404': {$ref: '#/components/responses/Error', description: Nothing is known of the path}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        default: {$ref: '#/components/responses/Error'}

  /v1/restore/{path}:
    post:
      operationId: restore
      tags: [History]
      summary: Bring a revision back as a new one
      description: 'By default the last whole revision before the current one, or before the deletion.'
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
        '404': {$ref: '#/components/responses/Error', description: The path or the revision is unknown}
        '409': {$ref: '#/components/responses/Error', description: 'Something is in the way; or an edit of the same moment was first, and the text names the conflict copy'}
        '410': {$ref: '#/components/responses/Error', description: No node has the bytes any more}
        '412': {$ref: '#/components/responses/Error', description: The path has another revision}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/deleted/{path}:
    get:
      operationId: deleted
      tags: [History]
      summary: List the deletions that the history has
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: limit, in: query, schema: {type: integer, default: 50, minimum: 1, maximum: 1000}, description: At most so many}
      responses:
        '200':
          description: The newest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Deletions'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/rewind/{path}:
    post:
      operationId: rewind
      tags: [History]
      summary: Return a directory or the whole folder to an earlier moment
      description: >-
        Answers with the plan, and changes nothing, unless `plan` is false. A rewind whose last line has no `undo` was
        interrupted, and the same request continues it.
      x-role: write
      x-guests: refused
      x-needs: writer
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Rewind'}}}
      responses:
        '200':
          description: The plan; or a line of progress at least every five seconds
          content:
            application/json: {schema: {$ref: '#/components/schemas/RewindPlan'}}
            application/x-ndjson: {schema: {$ref: '#/components/schemas/RewindProgress'}}
        '404': {$ref: '#/components/responses/Error', description: Nothing is known of the path}
        '409': {$ref: '#/components/responses/Error', description: This node is making another rewind}
        '410': {$ref: '#/components/responses/Error', description: The moment is too long ago}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        '507': {$ref: '#/components/responses/Error', description: A server has no room}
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
        - {name: limit, in: query, schema: {type: integer, default: 10000, minimum: 1, maximum: 10000}, description: At most so many}
        - $ref: '#/components/parameters/consistency'
      responses:
        '200':
          description: The largest entries first
          content: {application/json: {schema: {$ref: '#/components/schemas/Usage'}}}
        '404': {$ref: '#/components/responses/Error', description: No file is known to have been at the path}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        default: {$ref: '#/components/responses/Error'}

  /v1/erase/{path}:
    post:
      operationId: erase
      tags: [History]
      summary: Remove old versions permanently from all members
      description: >-
        Answers with the plan, and changes nothing, unless `plan` is false. Then it answers once the order is committed.
        The erasure is complete when `history.erasing` in the status is empty.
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
          description: 'The plan; or only `index`'
          content: {application/json: {schema: {$ref: '#/components/schemas/Erasure'}}}
        '404': {$ref: '#/components/responses/Error', description: No file is known to have been at the path}
        '409': {$ref: '#/components/responses/Error', description: 'A member runs a version that cannot erase, or another erasure is running'}
        '503': {$ref: '#/components/responses/Error', description: No majority answers}
        default: {$ref: '#/components/responses/Error'}

  /v1/conflicts:
    get:
      operationId: conflicts
      tags: [History]
      summary: List the conflict copies
      x-role: read
      x-guests: allowed
      parameters:
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 20000}, description: At most so many}
      responses:
        '200':
          description: The oldest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Conflicts'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/conflicts/settle:
    post:
      operationId: settle
      tags: [History]
      summary: 'Keep the file, its conflict copy, or both'
      x-role: write
      x-guests: refused
      x-needs: writer
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Settlement'}}}
      responses:
        '200':
          description: 'The path of the file that is kept; with `both`, the new path of the copy'
          content: {application/json: {schema: {$ref: '#/components/schemas/Settled'}}}
        '412': {$ref: '#/components/responses/Error', description: The file or the copy has changed}
        '503': {$ref: '#/components/responses/Error', description: 'No majority answers, or not in time. The text says whether the change may still take effect'}
        default: {$ref: '#/components/responses/Error'}

  /v1/changes/{path}:
    get:
      operationId: changes
      tags: [Changes]
      summary: 'Follow the changes, by long polling'
      description: >-
        Without `since` and `last`, the answer has only `index` and `first`. Ask next with the `index` of the answer
        as `since`.
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: since, in: query, schema: {type: string}, description: Changes after this log index or RFC 3339 time}
        - $ref: '#/components/parameters/wait'
        - {name: agreed, in: query, schema: {type: boolean}, description: Does not wait until the changes are in the folder of this node}
        - {name: limit, in: query, schema: {type: integer, default: 1000, minimum: 1, maximum: 10000}, description: Changes that are examined for one answer}
        - {name: last, in: query, schema: {type: integer, minimum: 1, maximum: 10000}, description: 'So many of the newest changes, instead of `since`'}
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: The oldest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
        '410':
          description: >-
            These changes are not known any more. Get `/v1/entries`, and continue from its `Lockstep-Index`
          content: {application/json: {schema: {$ref: '#/components/schemas/UnknownChanges'}}}
        '503': {$ref: '#/components/responses/Error', description: 'This node has not got so far, and no majority answers'}
        default: {$ref: '#/components/responses/Error'}

  /v1/entries/{path}:
    get:
      operationId: entries
      tags: [Changes]
      summary: List the whole tree at one log index
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: One entry on each line; a directory comes before its entries
          headers:
            Lockstep-Index: {$ref: '#/components/headers/Lockstep-Index'}
          content: {application/x-ndjson: {schema: {$ref: '#/components/schemas/Entry'}}}
        '404': {$ref: '#/components/responses/Error', description: Nothing is at the path}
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
        - {name: limit, in: query, schema: {type: integer, default: 100, minimum: 1, maximum: 10000}, description: At most so many}
        - {name: before, in: query, schema: {type: string}, description: A log index or time. The index of the last line continues}
        - {name: since, in: query, schema: {type: string}, description: A log index or time}
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/who'
        - $ref: '#/components/parameters/what'
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: The newest first
          content: {application/json: {schema: {$ref: '#/components/schemas/Changes'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/timeline/{path}:
    get:
      operationId: timeline
      tags: [Changes]
      summary: Count the changes in equal parts of a time
      x-role: read
      x-guests: refused
      parameters:
        - $ref: '#/components/parameters/path'
        - {name: from, in: query, schema: {type: string, format: date-time}, description: 'By default a day before `to`'}
        - {name: to, in: query, schema: {type: string, format: date-time}, description: By default now}
        - {name: buckets, in: query, schema: {type: integer, default: 60, minimum: 1, maximum: 1000}, description: The number of parts}
        - $ref: '#/components/parameters/node'
        - $ref: '#/components/parameters/who'
        - $ref: '#/components/parameters/what'
        - $ref: '#/components/parameters/only'
      responses:
        '200':
          description: 'The counts, and the largest deletions'
          content: {application/json: {schema: {$ref: '#/components/schemas/Timeline'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/events:
    get:
      operationId: events
      tags: [Changes]
      summary: 'Follow the cluster, by server-sent events'
      description: >-
        The events `cluster`, `commits` and `pulse` have one of these schemas as their data, and a log index as their
        id. A new client first gets `cluster`. At most four messages come in a second, and a client that is 64 behind
        is disconnected. For every change once, use `/v1/changes`.
      x-role: read
      x-guests: allowed
      parameters:
        - {name: Last-Event-ID, in: header, schema: {type: integer}, description: 'Resumes after this event, if the node remembers it. It does for a minute after its last client has gone'}
      responses:
        '200':
          description: A stream without an end
          content: {text/event-stream: {schema: {anyOf: [{$ref: '#/components/schemas/Cluster'}, {$ref: '#/components/schemas/CommitsEvent'}, {$ref: '#/components/schemas/PulseEvent'}]}}}
        '503': {$ref: '#/components/responses/Error', description: There are too many listeners}
        default: {$ref: '#/components/responses/Error'}

  /v1/sync:
    post:
      operationId: sync
      tags: [Barriers]
      summary: Wait until everything saved in this folder is committed
      x-role: write
      x-guests: allowed
      x-needs: folder
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Sync'}}}
      responses:
        '200':
          description: 'Committed, and placed if that was asked for'
          content: {application/json: {schema: {$ref: '#/components/schemas/Synced'}}}
        '504':
          description: 'The time is over; `unsettled` says what is left'
          content: {application/json: {schema: {$ref: '#/components/schemas/Synced'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/gather/{path}:
    post:
      operationId: gather
      tags: [Barriers]
      summary: Wait until this folder has what the other servers have saved at a path
      description: >-
        As `lockstep sync --from-all`. The timeout begins once the servers have answered, or after 5 seconds.
      x-role: write
      x-guests: allowed
      x-needs: folder
      parameters:
        - $ref: '#/components/parameters/path'
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Gather'}}}
      responses:
        '200':
          description: This folder has the files of all servers that answer
          content: {application/json: {schema: {$ref: '#/components/schemas/Gathered'}}}
        '504':
          description: 'The time is over; `unsettled` says what is left'
          content: {application/json: {schema: {$ref: '#/components/schemas/Gathered'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/placed/{index}:
    get:
      operationId: placed
      tags: [Barriers]
      summary: Wait until this folder has everything up to a log index
      description: >-
        Files that this node cannot write are counted and not waited for, unless `strict` is set. If `path` names only
        files, such a file gives 504 at once.
      x-role: read
      x-guests: allowed
      parameters:
        - {name: index, in: path, required: true, schema: {type: integer}, description: 'As `/v1/sync` answers it'}
        - $ref: '#/components/parameters/wait'
        - {name: path, in: query, schema: {type: array, items: {type: string}, maxItems: 100}, description: 'Waits only for these files. With `strict`, also for directories'}
        - {name: strict, in: query, schema: {type: boolean}, description: 'Also waits for files that cannot be written, and fails when the time is over'}
      responses:
        '204':
          description: Placed
          headers:
            Lockstep-Unplaced: {$ref: '#/components/headers/Lockstep-Unplaced'}
        '504': {$ref: '#/components/responses/Error', description: Not placed; the text says why}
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
          description: The process works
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
          description: 'The folder has the files that were committed when the node started and the node sees a majority, or it is the survivor of two servers'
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
          description: See monitor.md
          content: {text/plain: {}}
        default: {$ref: '#/components/responses/Error'}

  /v1/cluster:
    get:
      operationId: cluster
      tags: [State]
      summary: 'Every member, and one verdict on the cluster'
      description: 'A member is asked once a second at most, and every 15 seconds while nobody asks.'
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: 'What `lockstep status` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/status:
    get:
      operationId: status
      tags: [State]
      summary: This node in detail
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: Its state
          content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/room:
    get:
      operationId: room
      tags: [State]
      summary: The size of each part of the state directory
      description: Takes seconds with a long history.
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: The largest first
          content: {application/json: {schema: {$ref: '#/components/schemas/StateParts'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/tree:
    get:
      operationId: tree
      tags: [State]
      summary: Digests of the catalog and the folder of this node
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: Both at one log index
          content: {application/json: {schema: {$ref: '#/components/schemas/Tree'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/trace/{path}:
    get:
      operationId: trace
      tags: [State]
      summary: The stages of the last edits of a file on each node
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: 'What `lockstep trace` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/Trace'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/state/{path}:
    get:
      operationId: pathState
      tags: [State]
      summary: On which servers a path is, and why it is not on the others
      x-role: read
      x-guests: as-on-disk
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: 'What `lockstep status PATH` prints'
          content: {application/json: {schema: {$ref: '#/components/schemas/PathState'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/folders:
    get:
      operationId: folders
      tags: [State]
      summary: The folders of this server whose dashboards the caller may open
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
          description: Voters first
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
          description: '`command` lets one server join, within an hour'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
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
          description: '`changed` is false if it was removed before'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The majority or a last copy would be lost, or the node never was a member'}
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
          description: '`command` lets its successor join'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: 'The majority or a last copy would be lost, or the node is no member'}
        default: {$ref: '#/components/responses/Error'}

  /v1/members/renew:
    post:
      operationId: renewKey
      tags: [Members]
      summary: Begin to renew the key of this node
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: The renewal has begun
          content: {application/json: {schema: {$ref: '#/components/schemas/Renewal'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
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
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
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
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/leader/pin:
    post:
      operationId: pinLeader
      tags: [Members]
      summary: Let a node lead whenever it is up to date
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Leader'}}}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/leader/unpin:
    post:
      operationId: unpinLeader
      tags: [Members]
      summary: End the pin
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/lines:
    post:
      operationId: measureLines
      tags: [Members]
      summary: Measure the link to each other voter
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: 'What `lockstep doctor` prints of them'
          content: {application/json: {schema: {$ref: '#/components/schemas/Lines'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/verify:
    post:
      operationId: verify
      tags: [Maintenance]
      summary: Compare all nodes
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/Verify'}}}
      responses:
        '200':
          description: 'The report; `same` is the verdict'
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
        '202':
          description: 'The time is over while nodes still read. Ask again with `continue`'
          content: {application/json: {schema: {$ref: '#/components/schemas/Verification'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/resume:
    post:
      operationId: resumeDeletions
      tags: [Maintenance]
      summary: End a halt of deletions by deleting the missing files on all nodes
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/restore:
    post:
      operationId: restoreMissing
      tags: [Maintenance]
      summary: End a halt by placing the missing and outdated files again
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/deletions/rollback:
    post:
      operationId: rollBack
      tags: [Maintenance]
      summary: Give all nodes the files of a folder that was restored to an older state
      x-role: admin
      x-guests: refused
      x-needs: folder
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: Done
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/disks/{path}:
    post:
      operationId: acceptDisk
      tags: [Maintenance]
      summary: Accept the disk that is now mounted at a directory
      description: Files that it lacks are deleted on all nodes.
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
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
        default: {$ref: '#/components/responses/Error'}

  /v1/owners:
    get:
      operationId: owners
      tags: [Maintenance]
      summary: Ask how owners are replicated
      x-role: read
      x-guests: allowed
      responses:
        '200':
          description: The agreement of the cluster
          content: {application/json: {schema: {$ref: '#/components/schemas/Owners'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/owners/numbers:
    post:
      operationId: useOwnerNumbers
      tags: [Maintenance]
      summary: 'Replicate owners by number, for good'
      x-role: admin
      x-guests: refused
      x-needs: writer
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/UseNumbers'}}}
      responses:
        '200':
          description: Agreed
          content: {application/json: {schema: {$ref: '#/components/schemas/NumbersUsed'}}}
        '409': {$ref: '#/components/responses/Error', description: A member cannot take part; the text names it}
        default: {$ref: '#/components/responses/Error'}

  /v1/reload:
    post:
      operationId: reload
      tags: [Maintenance]
      summary: Read the settings again
      x-role: admin
      x-guests: refused
      requestBody: {$ref: '#/components/requestBodies/Empty'}
      responses:
        '200':
          description: The keys that have changed
          content: {application/json: {schema: {$ref: '#/components/schemas/Reloaded'}}}
        '422': {$ref: '#/components/responses/Error', description: 'The configuration has a mistake, and all settings stay'}
        default: {$ref: '#/components/responses/Error'}

  /v1/hooks:
    post:
      operationId: reportHooks
      tags: [Maintenance]
      summary: Report the hooks that fail on this server
      description: The service of the hooks sends this. A report is forgotten after a minute.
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
      summary: 'Ask who the caller is, and whether they may add files to a directory'
      x-role: read
      x-guests: allowed
      parameters:
        - $ref: '#/components/parameters/path'
      responses:
        '200':
          description: The caller
          content: {application/json: {schema: {$ref: '#/components/schemas/Me'}}}
        default: {$ref: '#/components/responses/Error'}

  /v1/access:
    get:
      operationId: credentials
      tags: [Access]
      summary: List the credentials of this node
      x-role: read
      x-guests: refused
      responses:
        '200':
          description: Without their secrets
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
          description: '`command` is the secret'
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        '409': {$ref: '#/components/responses/Error', description: The order is refused or has failed}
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
      summary: Create a link that signs a browser in
      x-role: admin
      x-guests: refused
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/SignIn'}}}
      responses:
        '200':
          description: >-
            `command` is the link. It works once, within five minutes. Without HTTPS it is the address of the
            dashboard
          content: {application/json: {schema: {$ref: '#/components/schemas/Done'}}}
        default: {$ref: '#/components/responses/Error'}

  /login:
    get:
      operationId: signIn
      tags: [Access]
      summary: 'Sign a browser in, for twelve hours'
      x-role: anybody
      x-guests: allowed
      security: [{}]
      parameters:
        - {name: link, in: query, schema: {type: array, items: {type: string}}, description: The secret of the link; one for each folder}
      responses:
        '303': {description: 'Sets the cookie of the session, and leads to the dashboard'}
        '401':
          description: 'The link was used, or is too old'
          content: {text/html: {}}
        default: {$ref: '#/components/responses/Error'}

components:
  securitySchemes:
    credential: {type: http, scheme: bearer, description: 'The secret that `lockstep access add` prints'}
  parameters:
    path: {name: path, in: path, required: true, schema: {type: string}, description: 'Names joined by `/`, each percent-encoded. Empty for the folder itself'}
    consistency: {name: consistency, in: query, schema: {type: string, enum: [linearizable, local], default: linearizable}, description: '`local` reads the state of this node, and needs no majority'}
    at: {name: at, in: query, schema: {type: string}, description: 'An earlier moment, as a log index or an RFC 3339 time. Not for guests'}
    revision: {name: revision, in: query, schema: {type: string}, description: 'A revision from the history, such as `184219.0`'}
    only: {name: only, in: query, schema: {type: array, items: {type: string}}, description: 'Only paths that match one of these patterns, written as in `.lockstepignore`'}
    node: {name: node, in: query, schema: {type: string}, description: Only changes of this node}
    who: {name: who, in: query, schema: {type: string}, description: Only changes of this person}
    what: {name: what, in: query, schema: {$ref: '#/components/schemas/Kind'}, description: Only changes of this kind}
    wait: {name: wait, in: query, schema: {type: integer, default: 0, minimum: 0, maximum: 50}, description: Seconds to wait}
    upload: {name: id, in: path, required: true, schema: {type: string, pattern: '^[A-Za-z0-9-]{16,64}$'}, description: 'The `Lockstep-Upload` of the request that broke off'}
    If-Match: {name: If-Match, in: header, schema: {type: string}, description: 'Only if this is the current revision, such as `"184219.0"`'}
  headers:
    Lockstep-Index: {schema: {type: integer}, description: The log index at which the answer was read}
    ETag: {schema: {type: string}, description: 'The revision, in quotes'}
    Lockstep-Kind: {schema: {type: string, enum: [file, symlink]}, description: The body of a symlink is its target}
    Lockstep-Unplaced: {schema: {type: integer}, description: The number of files that this node cannot write}
  requestBodies:
    Empty:
      required: true
      content: {application/json: {schema: {type: object}, example: {}}}
  responses:
    Error:
      description: >-
        400: the path, a parameter or the body is malformed. 401: the credential is missing or unknown. 403: the caller
        may not do this. 409: see `x-needs`. 413: the body is too large. 415: a POST is not `application/json`.
        500: the node has failed. 503: it is busy or stopping; see `Retry-After`.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Kind:
      description: >-
        `conflict` is a new conflict copy. `forgotten` became ignored, and its files stay. `dropped` and `undone` are
        versions that lost, and `erased` is an erasure, with an empty path; only the journal has these three.
      type: string
      enum: [created, edited, moved, attributes, conflict, deleted, forgotten, dropped, undone, erased]
    Error:
      type: object
      properties:
        error: {type: string, description: One line that says what to do}
    Done:
      type: object
      properties:
        done: {type: boolean}
        changed: {type: boolean, description: False if the order had been carried out before}
        command: {type: string, description: 'The result, such as a command for another server'}
        advice: {type: string}
        givenUp: {type: array, items: {type: string}, description: 'The losses that `force` has accepted'}
    Timeout:
      type: object
      properties:
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, an hour at most'}
    Problem:
      type: object
      properties:
        path: {type: string}
        reason: {type: string}
    Written:
      type: object
      properties:
        path: {type: string}
        revision: {type: string}
    Restored:
      type: object
      properties:
        path: {type: string}
        revision: {type: string, description: The new one}
        restored: {type: string, description: The one that came back}
    Upload:
      type: object
      properties:
        received: {type: integer, description: Bytes}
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
        entries: {type: array, items: {$ref: '#/components/schemas/ListedEntry'}, description: In the order of their names}
        deleted: {type: array, items: {type: string}, description: Paths that can be restored}
        deletedFiles: {type: array, items: {$ref: '#/components/schemas/DeletedFile'}, description: The same paths with their details}
        isWhole: {type: boolean, description: False if there are more}
    DeletedFile:
      type: object
      properties:
        path: {type: string}
        size: {type: integer, description: Of its last version}
        time: {type: [string, 'null'], format: date-time, description: Of the deletion}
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
        olderThan: {type: [string, integer], description: Only versions that were replaced or deleted up to this log index or time}
        plan: {type: boolean, default: true}
        now: {type: integer, description: 'From the plan. Required if `plan` is false'}
    Erasure:
      type: object
      properties:
        now: {type: integer, description: The log index of the plan}
        until: {type: integer, description: '`olderThan` as a log index'}
        files: {type: integer}
        versions: {type: integer}
        bytes: {type: integer}
        some: {type: array, items: {type: string}, description: The first 10 paths}
        current: {type: integer, description: 'The number of current files, which stay'}
        shared: {type: array, items: {type: string}, description: The first 100 paths that have one of the contents and keep it}
        hasMoreShared: {type: boolean}
        index: {type: integer, description: The log index of the order}
    ClusterHistory:
      description: Times are milliseconds since 1970, or 0 if no server has reported them.
      type: object
      properties:
        completeSince: {type: integer, description: No server has pruned a version that was current after this time}
        deletedSince: {type: integer, description: The same for the last versions of deleted and overwritten files}
        warnings: {type: array, items: {type: string}, description: About early pruning and unfinished erasures}
    NodeHistory:
      description: Times are milliseconds since 1970.
      type: object
      properties:
        completeSince: {type: integer, description: This node has pruned no version that was current after this time}
        deletedSince: {type: integer, description: The same for the last versions of deleted and overwritten files}
        prunedEarlyBy: {type: [string, 'null'], enum: [history-bytes, history-count, disk, records, null], description: The limit that has pruned such a version before `history-age`}
        erasing: {type: array, items: {type: string}, description: The members that have not finished an erasure}
    ListedEntry:
      type: object
      properties:
        name: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: [integer, 'null'], description: 'For a directory, of all files below it; null if they are too many to count'}
        files: {type: [integer, 'null'], description: The number of files below a directory}
        revision: {type: string}
        mode: {type: string, description: Octal}
        modified: {type: [string, 'null'], format: date-time}
        node: {type: [string, 'null'], description: Made the last change to it or below it}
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
        time: {type: integer, description: Of the last change or the deletion. Milliseconds since 1970}
        isDeleted: {type: boolean}
        node: {type: [string, 'null'], description: Deleted it}
    Ruling:
      type: object
      properties:
        path: {type: string}
        ignored: {type: boolean}
        line: {type: [integer, 'null'], description: 'The line of `.lockstepignore` that decides'}
        rule: {type: [string, 'null'], description: Its text}
        replicated: {type: boolean}
        generated: {type: [string, 'null'], description: The rule by which the file gets no conflict copies}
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
        unreached: {type: array, items: {type: string}, description: Nodes that did not answer}
    Revision:
      type: object
      properties:
        revision: {type: string}
        what: {type: string, description: '`created`, `edited`, `moved`, `conflict copy`, `deleted`, `released`, `dropped` or `undone`'}
        node: {type: string}
        time: {type: [string, 'null'], format: date-time, description: By the clock of that node}
        type: {type: [string, 'null'], enum: [file, symlink, null], description: Null for a deletion}
        size: {type: integer}
        digest: {type: [string, 'null']}
        target: {type: [string, 'null']}
        mode: {type: [string, 'null']}
        modified: {type: [string, 'null'], format: date-time}
        from: {type: [string, 'null'], description: The path before a move}
        current: {type: boolean}
        heldBy: {type: array, items: {type: string}, description: Nodes that have the bytes}
        gone: {type: boolean, description: No node has the bytes}
        unfinished: {type: boolean, description: 'A program had the file open for writing, so this may be a part'}
    Deletions:
      type: object
      properties:
        index: {type: integer}
        deletions: {type: array, items: {$ref: '#/components/schemas/Deletion'}}
    Deletion:
      description: 'A file, a directory that is gone, or files that were deleted together in one directory.'
      type: object
      properties:
        index: {type: integer, description: The first log index of the deletion}
        time: {type: integer, description: Milliseconds since 1970}
        node: {type: string}
        path: {type: string, description: A directory ends in a slash}
        files: {type: integer}
        bytes: {type: integer, description: The size of the files}
        names: {type: array, items: {type: string}, description: 'Of the files, if their directory still exists'}
    Moment:
      description: 'A log index, an RFC 3339 time, or `deletion`, which brings back only the files of a deleted directory'
      type: [integer, string]
    Rewind:
      type: object
      required: [to]
      properties:
        to: {$ref: '#/components/schemas/Moment'}
        plan: {type: boolean, default: true, description: False makes the rewind}
        now: {type: integer, description: 'The `now` of the plan that somebody has agreed to. Later changes stay'}
        node: {type: string, description: Undoes only the changes of this node}
        keepNew: {type: boolean, description: Keeps the files that were created since then}
    RewindPlan:
      description: The numbers count files and symlinks.
      type: object
      properties:
        at: {type: integer, description: 'The moment, as a log index'}
        now: {type: integer}
        last: {oneOf: [{$ref: '#/components/schemas/Change'}, {type: 'null'}], description: The last change that stays}
        back: {type: integer, description: Come back}
        older: {type: integer, description: Get an older content or older attributes}
        moved: {type: integer, description: Get their old name}
        gone: {type: integer, description: Are deleted}
        lost: {type: integer, description: Have no bytes any more}
        disputed: {type: integer, description: 'Were changed by another node later, and stay'}
        directories: {type: object, additionalProperties: {type: integer}, description: The same numbers for directories}
        some: {type: object, additionalProperties: {type: array, items: {type: string}}, description: The first paths behind each number}
    RewindProgress:
      type: object
      properties:
        done: {type: integer}
        of: {type: integer}
        left: {type: array, items: {$ref: '#/components/schemas/Problem'}, description: 'In the last line, the entries that stay as they are'}
        undo: {type: integer, description: 'In the last line, the `to` that undoes this rewind'}
        error: {type: string, description: In the last line of an interrupted rewind}
    Conflicts:
      type: object
      properties:
        conflicts: {type: array, items: {$ref: '#/components/schemas/Conflict'}}
    Conflict:
      description: >-
        `file` is the path that the copy was to have. Its other fields are null if it was deleted or renamed
        meanwhile.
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
        keep: {type: string, enum: [file, copy, both]}
    Settled:
      type: object
      properties:
        path: {type: string}
    Changes:
      type: object
      properties:
        index: {type: integer, description: All changes up to this log index are included}
        first: {type: integer, description: The first log index whose changes are known}
        changes: {type: array, items: {$ref: '#/components/schemas/Change'}}
    UnknownChanges:
      type: object
      properties:
        error: {type: string}
        first: {type: integer}
    Change:
      type: object
      properties:
        index: {type: integer, description: Changes of one index are one step}
        what: {$ref: '#/components/schemas/Kind'}
        path: {type: string}
        from: {type: [string, 'null'], description: 'The old path of an entry that has another one now, also with `edited`'}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: [integer, 'null']}
        digest: {type: [string, 'null'], description: Null also if the caller may not read the file}
        mode: {type: string, description: Octal}
        revision: {type: string}
        node: {type: string}
        who: {type: [string, 'null'], description: 'The person, if known'}
        time: {type: [string, 'null'], format: date-time, description: By the clock of that node}
        placed: {type: [boolean, 'null'], description: Whether it is in the folder of this node; null in the journal}
    Entry:
      type: object
      properties:
        path: {type: string}
        type: {type: string, enum: [file, symlink, directory]}
        size: {type: integer, description: Only of a file}
        digest: {type: [string, 'null'], description: Only of a file}
        target: {type: string, description: Only of a symlink}
        mode: {type: string}
        modified: {type: string, format: date-time}
        owner: {type: string, description: 'A name, a number as in `+1000`, or empty'}
        group: {type: string, description: Likewise; an ACL may follow}
        revision: {type: string}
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
        index: {type: integer, description: 'Rewind to `index - 1` to undo it'}
        time: {type: string, format: date-time}
        node: {type: string}
        path: {type: string}
        files: {type: integer}
    CommitsEvent:
      description: 'Files and symlinks that were committed, in at most 40 lines.'
      type: object
      properties:
        index: {type: integer, x-hidden-from-guests: true}
        changes: {type: array, items: {$ref: '#/components/schemas/CommitLine'}, x-hidden-from-guests: true}
    CommitLine:
      description: 'Changes of one node in one directory are one line, whose `path` ends in a slash.'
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
      description: Once a second while something happens.
      type: object
      properties:
        second: {type: integer, description: Since 1970}
        placed: {type: object, additionalProperties: {type: integer}, description: Entries that each node has placed in that second}
    Sync:
      type: object
      properties:
        up: {type: boolean, description: Also waits for the folders of all servers that answer}
        all: {type: boolean, description: 'Also waits for all folders, and fails if a server does not answer'}
        scan: {type: boolean, description: Rescans the folder first}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, an hour at most'}
    Synced:
      type: object
      properties:
        done: {type: boolean}
        index: {type: integer, description: Includes all changes before the call}
        unsettled: {type: array, items: {type: string}, description: A guest only learns whether it is empty}
        absent: {type: array, items: {type: string}, description: Servers that do not answer}
        unplaced: {type: array, items: {$ref: '#/components/schemas/Unplaced'}, description: Files that a server cannot write. Nobody waits for them}
        joining: {type: array, items: {type: string}, description: 'With `all` or `up`: servers that are still joining. Nobody waits for them, and their folders may lack any file'}
        changing: {type: array, items: {$ref: '#/components/schemas/ChangingFile'}, description: 'Files of this folder that change faster than they can be read. They are not committed, even if `done` is true'}
    ChangingFile:
      type: object
      properties:
        path: {type: string, x-hidden-from-guests: true}
        reason: {type: string}
    Unplaced:
      type: object
      properties:
        node: {type: string}
        path: {type: [string, 'null'], x-hidden-from-guests: true}
        reason: {type: string, x-hidden-from-guests: true}
    Gather:
      type: object
      properties:
        scan: {type: boolean, description: Each server rescans first}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait, an hour at most'}
    Gathered:
      type: object
      properties:
        done: {type: boolean}
        index: {type: integer, description: '-1 if the changes are not all committed'}
        unsettled: {type: array, items: {type: string}, description: A guest only learns whether it is empty}
        absent: {type: array, items: {type: string}, description: Servers that do not answer}
        older: {type: array, items: {type: string}, description: Servers that can only be waited for with their whole folder; see upgrading.md}
    Cluster:
      type: object
      properties:
        node: {type: string, description: The one that answers}
        version: {type: string}
        commit: {type: [string, 'null']}
        now: {type: integer, description: Milliseconds since 1970}
        folder: {type: string}
        entries: {type: integer}
        bytes: {type: integer}
        conflicts: {type: integer}
        tooFewHolders: {type: integer, description: Versions that less than a majority of the servers holds}
        committed: {type: integer, description: The highest commit index of any member}
        verdict: {$ref: '#/components/schemas/Verdict'}
        history: {$ref: '#/components/schemas/ClusterHistory'}
        transfers: {type: array, items: {$ref: '#/components/schemas/Transfer'}, description: At most 5 files that have more than 8 MiB or have taken a second}
        offeredPlaces: {type: array, items: {$ref: '#/components/schemas/OfferedPlace'}, x-hidden-from-guests: true, description: Places that other members have and this one lacks}
        nodes: {type: array, items: {$ref: '#/components/schemas/Node'}}
    Verdict:
      description: >-
        The most urgent finding. `alone`: no node may fail. `behind`, `burst`: changes are under way. `down`: a member
        does not answer. `first`: the folder is empty. `full`: a disk is. `halted`: deletions are. `holders`: versions
        are on too few servers. `lost`: no server has the bytes of a file. `minority`: no majority answers. `place`:
        one has come loose. `stalled`: changes wait while no byte moves. `stuck`: entries cannot be placed. `version`:
        two members cannot work together. `watch`: inotify does not cover the folder.
        `older`: a folder was restored to an older state.
      type: object
      properties:
        kind: {type: string, enum: [well, alone, behind, burst, down, first, full, halted, holders, lost, minority, older, place, stalled, stuck, version, watch]}
        tone: {type: string, enum: [ok, busy, later, now], description: 'Nothing to do; it goes on by itself; act, but it can wait; act now'}
        node: {type: [string, 'null']}
        since: {type: [integer, 'null'], description: Milliseconds since 1970}
        title: {type: string}
        when: {type: [string, 'null'], description: Whether the steps can wait}
        text: {type: string}
        steps: {type: array, items: {$ref: '#/components/schemas/Step'}}
        warning: {type: [string, 'null']}
        done: {type: [integer, 'null'], description: 'Changes, of `total`'}
        total: {type: [integer, 'null']}
        also: {type: array, items: {type: string}, description: Further findings}
    Step:
      type: object
      properties:
        text: {type: string}
        command: {type: [string, 'null']}
        page: {type: [string, 'null'], description: Of the dashboard}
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
        bytes: {type: integer, description: Received so far}
        bytesPerSecond: {type: [integer, 'null']}
        secondsLeft: {type: [integer, 'null']}
    OfferedPlace:
      type: object
      properties:
        directory: {type: string}
        name: {type: string, description: In the folder}
        nodes: {type: array, items: {type: string}}
    Node:
      description: 'The fields from `version` on are from its last report, and null before the first one.'
      type: object
      properties:
        node: {type: string}
        address: {type: string}
        role: {type: [string, 'null'], description: Its role in Raft; null while it does not answer}
        votes: {type: boolean}
        witness: {type: boolean}
        reader: {type: boolean}
        halted: {type: boolean, description: Its deletions are halted}
        tone: {type: string, enum: [ok, busy, 'off', later, now], description: 'As in the verdict; `off` does not answer'}
        why: {type: string}
        note: {type: [string, 'null']}
        answers: {type: boolean}
        heard: {type: integer, description: Milliseconds since 1970}
        version: {type: [string, 'null']}
        commit: {type: [string, 'null']}
        started: {type: [integer, 'null'], description: Milliseconds since 1970}
        applied: {type: [integer, 'null'], description: The last log index in its catalog}
        placed: {type: [integer, 'null'], description: The last log index in its folder}
        behind: {type: [integer, 'null'], description: Commits that its folder lacks}
        pending: {type: [integer, 'null'], description: Its own changes that are not committed}
        toPlace: {type: [integer, 'null']}
        placedEntries: {type: [integer, 'null'], description: Since its start}
        entries: {type: [integer, 'null']}
        diskBytes: {type: [integer, 'null']}
        freeBytes: {type: [integer, 'null']}
        historyBytes: {type: [integer, 'null']}
        watching: {type: [string, 'null'], enum: [all, some, null], description: '`some` if only rescans find some changes'}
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
        pending: {type: integer, description: Changes in this folder that are not committed}
        pendingPaths: {type: array, items: {type: string}, x-hidden-from-guests: true}
        isFindingMore: {type: boolean, description: 'Directories are still unread, so `pending` is too low'}
        toPlace: {type: integer}
        placedEntries: {type: integer}
        waiting: {type: array, items: {$ref: '#/components/schemas/Problem'}, description: Some pending changes that are held back, x-hidden-from-guests: true}
        unplaceable: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        noRoom: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: Files that do not fit on a majority}
        unreadable: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        changing: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true, description: Files that change faster than they can be read}
        unsupported: {type: array, items: {$ref: '#/components/schemas/Problem'}, x-hidden-from-guests: true}
        ownersUnset: {type: string, x-hidden-from-guests: true, description: Users and groups that cannot be set here}
        places: {type: array, items: {$ref: '#/components/schemas/Place'}, x-hidden-from-guests: true}
        loosePlaces: {type: array, items: {$ref: '#/components/schemas/LoosePlace'}, x-hidden-from-guests: true, description: Places that are not replicated}
        noLeases: {type: [string, 'null'], description: Why the node may miss that a file is open}
        misfits: {type: array, items: {type: string}, description: Members whose version cannot work with this one}
        conflicts: {type: integer}
        entries: {type: integer}
        fileBytes: {type: integer}
        watch: {type: string, enum: [ok, degraded]}
        watchReason: {type: [string, 'null'], x-hidden-from-guests: true}
        watchedDirectories: {type: integer}
        deletionsHalted: {type: [string, 'null'], x-hidden-from-guests: true, description: The reason}
        missing: {type: integer, description: Entries because of which deletions are halted}
        olderFolder: {type: boolean, description: 'The folder was restored to an older state, and no change in it is proposed'}
        hasQuorum: {type: boolean}
        inSync: {type: boolean, description: 'Folder and catalog agree at `placedIndex`'}
        catchingUp:
          type: [object, 'null']
          description: Null once the folder has the files that were committed when the node started
          properties:
            files: {type: integer, description: 'Files, directories and links in the folder'}
            filesTotal: {type: integer, description: Grows while the node reads the log}
            bytes: {type: integer}
            bytesTotal: {type: integer}
            secondsLeft: {type: [integer, 'null'], description: Estimated from the last 30 seconds}
        folder: {type: string}
        diskBytes: {type: integer, description: '-1 if unknown'}
        freeBytes: {type: integer, description: '-1 if unknown'}
        historyBytes: {type: integer}
        history: {$ref: '#/components/schemas/NodeHistory'}
        holders: {$ref: '#/components/schemas/Holders'}
        undone: {$ref: '#/components/schemas/Undone'}
        pid: {type: integer}
        receiving: {type: array, items: {$ref: '#/components/schemas/Incoming'}}
        peers: {type: array, items: {$ref: '#/components/schemas/Peer'}}
        selfCheck: {$ref: '#/components/schemas/SelfCheck'}
        builds: {type: array, items: {$ref: '#/components/schemas/Build'}, description: 'By the last report of each member; `/v1/cluster` asks for new ones'}
    Place:
      type: object
      properties:
        directory: {type: string}
        name: {type: string, description: In the folder}
    LoosePlace:
      type: object
      properties:
        directory: {type: string}
        reason: {type: string}
    Holders:
      type: object
      properties:
        tooFew: {type: integer, description: Versions that this server lacks and less than a majority holds. Each counts on one server}
        isLasting: {type: boolean, description: That number has not fallen for a minute}
        isCounting: {type: boolean, description: The count is not complete}
        none: {type: integer, description: Files whose bytes no voter has}
    Undone:
      description: 'The changes that a reader has undone, and their copies.'
      type: object
      properties:
        changes: {type: integer, description: Since its start}
        lastWritten: {type: [string, 'null'], x-hidden-from-guests: true}
        files: {type: integer}
        bytes: {type: integer}
        unsent: {type: integer, description: Versions that are not in the history yet}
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
      description: Only the leader knows the numbers; elsewhere they are -1.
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
        finishedMillis: {type: integer, description: 'When everything was last read, since 1970; 0 if never'}
        filesLeft: {type: integer}
        repaired: {type: integer, description: Since the start}
        differences: {type: array, items: {type: string}, x-hidden-from-guests: true, description: Not repaired}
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
        bound: {type: string, description: In words}
    Tree:
      type: object
      properties:
        node: {type: string}
        index: {type: integer}
        catalogDigest: {type: string, description: Equal on all nodes at one index}
        folderDigest: {type: string, description: 'Equal to `catalogDigest` once the folder has caught up'}
        entries: {type: integer}
        differences: {type: array, items: {type: string}, description: The first paths at which the two differ}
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
        cause: {type: string, description: Empty if the state says it all, x-hidden-from-guests: true}
        advice: {type: string, description: What to do; empty if nothing is to be done}
    Folders:
      type: object
      properties:
        folders: {type: array, items: {$ref: '#/components/schemas/Folder'}}
    Folder:
      type: object
      properties:
        folder: {type: string}
        url: {type: string}
        isOwn: {type: boolean, description: The one that answers}
    Members:
      type: object
      properties:
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        hasJoined: {type: boolean, description: Whether the node that answers has finished joining}
    Member:
      type: object
      properties:
        node: {type: string}
        store: {type: string, description: The digest of its key}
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
        force: {type: boolean, description: Goes on although the majority or a last copy is lost}
    Renewal:
      type: object
      properties:
        store: {type: string, description: The id of this node from then on}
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
        passes: {type: string, enum: [all, small, nothing], description: '`small` if large packets are lost'}
        roundTripMicros: {type: [integer, 'null']}
        isFar: {type: boolean}
        sendRate: {type: [integer, 'null'], description: Bytes a second}
        receiveRate: {type: [integer, 'null'], description: Bytes a second}
    Verify:
      type: object
      properties:
        deep: {type: boolean, description: Every node reads all its files}
        continue: {type: boolean, description: Waits for the reading that is under way}
        timeoutMillis: {type: integer, default: 30000, description: 'How long to wait for changes that are under way, an hour at most. Comparing a large folder takes additional time'}
    Verification:
      type: object
      properties:
        same: {type: boolean}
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
        good: {type: boolean, description: Every file that was read is correct now}
    Owners:
      type: object
      properties:
        owners: {type: string, enum: [names, numbers]}
    UseNumbers:
      type: object
      properties:
        convert: {type: boolean, description: Also gives older entries the numbers that they have on this server}
    NumbersUsed:
      type: object
      properties:
        done: {type: boolean}
        changed: {type: boolean}
        converted: {type: integer, description: Only after a conversion}
        left: {type: integer, description: Only after a conversion}
    Reloaded:
      type: object
      properties:
        applied: {type: array, items: {type: string}}
        needRestart: {type: array, items: {type: string}}
    FailingHooks:
      type: object
      properties:
        failing: {type: array, items: {type: string}, description: Their names}
    Me:
      type: object
      properties:
        name: {type: string}
        role: {type: string, enum: [guest, read, write, admin]}
        mayAdd: {type: boolean}
        readOnly: {type: [string, 'null'], description: Why this node takes no changes}
    Credentials:
      type: object
      properties:
        access: {type: array, items: {$ref: '#/components/schemas/Credential'}}
    Credential:
      type: object
      properties:
        name: {type: string}
        role: {type: string, enum: [read, write, admin]}
    NewCredential:
      type: object
      required: [name, role]
      properties:
        name: {type: string, description: 'Up to 64 letters, digits, dots, hyphens and underscores'}
        role: {type: string, enum: [read, write, admin]}
        secret: {type: string, description: 'One that another folder has made, instead of a new one'}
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
        name: {type: string, description: 'Of the person, for the journal'}
