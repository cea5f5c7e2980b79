# After mvn -Pdist package: docker build --tag lockstep .
# The archive for arm64 has no Java: --build-arg ARCHITECTURE=arm64 --build-arg BASE=eclipse-temurin:25-jre
ARG BASE=debian:bookworm-slim
FROM $BASE
ARG ARCHITECTURE=amd64
ADD target/lockstep-*-linux-$ARCHITECTURE.tar.gz /opt/
COPY src/dist/container.sh /usr/local/bin/
RUN ln -s /opt/lockstep-*/lockstep /usr/local/bin/lockstep-program && ln -s container.sh /usr/local/bin/lockstep
# The folder is /srv/shared; its state and the settings are in /srv/.lockstep. All belong on one volume.
ENV LOCKSTEP_FOLDER=/srv/shared
VOLUME /srv
EXPOSE 8001
# Healthy while the node answers, also without a majority: Swarm would end the nodes that the others wait for.
HEALTHCHECK --start-period=5m CMD lockstep members > /dev/null || exit 1
ENTRYPOINT ["container.sh"]
CMD ["node"]
