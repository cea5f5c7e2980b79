# Build the archives with `mvn -Pdist package`, and then the image with `docker build --tag lockstep .`
# The arm64 archive does not include Java. For arm64, add these options:
# --platform linux/arm64 --build-arg BASE=eclipse-temurin:25-jre
# No build step runs a program, so both images can be built on either architecture.
ARG BASE=debian:bookworm-slim

FROM scratch AS archive
ARG TARGETARCH
ARG ARCHITECTURE=${TARGETARCH:-amd64}
ADD target/lockstep-*-linux-$ARCHITECTURE.tar.gz /

FROM $BASE
COPY --from=archive /lockstep-*/ /opt/lockstep/
COPY --from=archive /lockstep-*/lockstep /opt/lockstep/lockstep-program
COPY src/dist/container.sh /usr/local/bin/
COPY src/dist/container.sh /usr/local/bin/lockstep
ENV PATH=$PATH:/opt/lockstep
# The folder is /srv/shared. Its state and the settings are in /srv/.lockstep. Keep both directories on one
# volume.
ENV LOCKSTEP_FOLDER=/srv/shared
VOLUME /srv
EXPOSE 8001
# The container is healthy as long as the node responds, even without a majority. Otherwise Docker Swarm would
# stop the nodes that are needed to form a majority again. A container that runs a mirror has no node.
HEALTHCHECK --start-period=5m --interval=10s --retries=9 CMD grep -qsaP '(Lockstep|container\.sh)\x00mirror\x00' /proc/1/cmdline || lockstep members > /dev/null || exit 1
ENTRYPOINT ["container.sh"]
CMD ["node"]
